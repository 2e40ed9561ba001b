<script lang="ts">
import { cutTo } from '../../drawing/fit-text';
import type { StageLayout } from '../../drawing/geometry';
/**
 * A line below the cluster with the first key's value on each server, on a stage that has no room
 * for caches.
 */
import { getPage } from '../../state/context';

let { stage }: { stage: StageLayout } = $props();
const { keys } = getPage();
const line = $derived(keys.lineOf(0));
</script>

{#if line}
  <text class="over" x={(stage.left + stage.right) / 2} y={stage.bottom - 1} data-key-line>
    {cutTo(line, stage.right - stage.left - 12, 12)}
  </text>
{/if}

<style>
text {
  font-size: 12px;
  font-weight: 600;
  fill: var(--ink);
  text-anchor: middle;
}
</style>
