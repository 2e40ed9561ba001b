<script lang="ts">
import { formatTime, KIND_NAMES, shorten } from '../../drawing/format';
/** The panel Messages, which lists the messages in flight. A click on one opens its card. */
import { getPage } from '../../state/context';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';

const page = getPage();
const { session } = page;
const ROWS = 60;
</script>

<PanelHeader title="Messages" about="{session.shown.messages.length} in flight" />
<PanelBody label="Messages">
  <ul>
    {#each session.shown.messages.slice(0, ROWS) as message (message.id)}
      <li>
        <button onclick={() => page.openMessage(message.id)}>
          <b>{session.shown.nameOf(message.from)} to {session.shown.nameOf(message.to)}</b>
          <span class="what"
            >{session.shown.trace
              ? message.label
              : `${KIND_NAMES[message.kind]} ${shorten(message.label, 18)}`}</span
          >
          <span class="soft small num">{formatTime(message.arrivesAt)}</span>
        </button>
      </li>
    {:else}
      <li class="soft">No messages</li>
    {/each}
  </ul>
  {#if session.shown.messages.length > ROWS}
    <p class="soft">{session.shown.messages.length - ROWS} more</p>
  {/if}
</PanelBody>

<style>
ul {
  margin: 0 -10px;
}
button {
  width: 100%;
  padding: 0 10px;
  font-size: 14px;
}
b {
  font-weight: 600;
}
.what {
  flex: 1;
  overflow: hidden;
  text-align: left;
  text-overflow: ellipsis;
}
.soft:not(.small) {
  padding: 0 10px;
}
</style>
