<script lang="ts">
import { clockText, driftText } from '../../drawing/clock';
import type { NodeView } from '../../engine/core';
/**
 * The section Clock of a server's card: how far its clock is off, and forms that make it drift or
 * jump.
 */
import { getPage } from '../../state/context';

let { node }: { node: NodeView } = $props();
const { session } = getPage();
let ppm = $state(10_000);
let by = $state(400);
const id = $derived(node.id);
</script>

<p>
  n{id} measures its timers with its own clock, and knows no other.
  <span data-clock>It is {clockText(node.clock, session.shown.time)}. {driftText(node.clock)}</span>
</p>
<form
  onsubmit={(event) => {
    event.preventDefault();
    session.actions.act({ do: 'drift_clock', node: id, ppm });
  }}
>
  <label>
    Run faster by (ppm, negative for slower)
    <input type="number" min="-500000" max="500000" step="1" required bind:value={ppm}>
  </label>
  <button class="quiet">Apply</button>
</form>
<form
  onsubmit={(event) => {
    event.preventDefault();
    const isBack = event.submitter?.getAttribute('value') === 'back';
    const jump = isBack ? { back: `${by}ms` } : { forward: `${by}ms` };
    session.actions.act({ do: 'jump_clock', node: id, ...jump });
  }}
>
  <label>
    Adjust by (ms)
    <input type="number" min="1" max="3600000" step="1" required bind:value={by}>
  </label>
  <button class="quiet">Set forward</button>
  <button class="quiet" value="back">Set back</button>
</form>

<style>
form {
  display: flex;
  flex-wrap: wrap;
  align-items: end;
  gap: 8px;
}
label {
  display: grid;
  flex: 1 0 120px;
  gap: 5px;
  font-size: 13px;
  color: var(--soft);
}
input {
  font-size: 15px;
  color: var(--ink);
}
button {
  height: max(38px, var(--target));
}
</style>
