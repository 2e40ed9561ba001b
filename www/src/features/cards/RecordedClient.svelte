<script lang="ts">
/** The card of a client in a recording, which can't be told to do anything. */
import { getPage } from '../../state/context';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';

let { id }: { id: number } = $props();
const { incidents, panel } = getPage();

function list(): void {
  panel.close();
  incidents.list({});
}
</script>

<PanelHeader title="c{id}" about="the clients of n{id}" />
<PanelBody label="c{id}">
  <p>It stands for all connections to n{id}, which combines their commands into requests.</p>
  <p><button class="solid" onclick={list}>Show the commands</button></p>
</PanelBody>
