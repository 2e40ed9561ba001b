<script lang="ts">
import type { Box } from '../../drawing/geometry';
/** The button at a server on the stage that makes it time out, while election timers are held. */
import { getPage } from '../../state/context';

let { server, room }: { server: number; room: Box } = $props();
const { session } = getPage();
</script>

<button
  class="quiet"
  aria-label="Time out n{server}"
  style:left="{(room.left + room.right) / 2}px"
  style:top="{room.top}px"
  onclick={() => session.actions.act({ do: 'time_out', node: server })}
>
  Time out
</button>

<style>
button.quiet {
  position: absolute;
  height: 26px;
  min-height: 0;
  padding: 0 10px;
  border-radius: 8px;
  font-size: 13px;
  white-space: nowrap;
  translate: -50%;
}
/* It is drawn small, but is as easy to hit as other buttons. */
button::after {
  position: absolute;
  inset: 0 0 auto;
  height: var(--target);
  content: "";
}
</style>
