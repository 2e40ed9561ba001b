<script lang="ts">
/** The panel with all servers' logs, for phones, which have no room for them below the cluster. */
import LogStrip from '../time/LogStrip.svelte';
import PanelBody from '../ui/PanelBody.svelte';
import PanelHeader from '../ui/PanelHeader.svelte';
</script>

<PanelHeader title="Logs" />
<PanelBody label="Logs of all servers">
  <LogStrip />
</PanelBody>
