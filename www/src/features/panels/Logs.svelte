<script lang="ts">
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
/** The panel with all servers' logs, for phones, which have no room for them below the cluster. */
import LogStrip from '../../views/time/LogStrip.svelte';
</script>

<PanelHeader title="Logs" />
<PanelBody label="Logs of all servers">
  <LogStrip />
</PanelBody>
