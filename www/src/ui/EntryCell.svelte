<script lang="ts">
/**
 * A log entry in a card or panel. As in the log strip, it is hollow until committed, and dashed
 * until stored.
 */
import { termClass } from '../drawing/geometry';

interface Props {
  index: number;
  term: number;
  committed: boolean;
  stored: boolean;
}
let { index, term, committed, stored }: Props = $props();
</script>

<span class={['cell', termClass(term), { hollow: !committed, waits: !stored }]}>{index}</span>

<style>
.cell {
  min-width: 44px;
  height: 22px;
  padding: 0 4px;
  border-radius: 5px;
  background: var(--term);
  color: var(--on-term);
  font-size: 12px;
  font-weight: 500;
  font-variant-numeric: tabular-nums;
  line-height: 22px;
  text-align: center;
}
.cell.hollow {
  outline: 1.5px solid var(--edge);
  outline-offset: -1.5px;
  background: none;
  color: var(--ink);
}
.cell.waits {
  outline: 1.5px dashed var(--soft);
  outline-offset: -1.5px;
  background: none;
  color: var(--soft);
}
</style>
