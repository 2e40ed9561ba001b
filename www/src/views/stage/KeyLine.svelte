<script lang="ts">
import { cutTo } from '../../drawing/fit';
import type { StageLayout } from '../../drawing/geometry';
import { shorten, withoutPadding } from '../../drawing/words';
/** A line below the cluster with the first key's value on each server, on a stage that has no room for caches. */
import type { StageCache, StageKey } from '../../engine/core';
import { keyText } from '../../state/keys.svelte';

interface Props {
  keys: readonly StageKey[];
  caches: readonly StageCache[];
  stage: StageLayout;
}
let { keys, caches, stage }: Props = $props();

const at = $derived(keys.findIndex(({ rank }) => rank === 0));
const key = $derived(keys[at]?.key);
const held = $derived(
  caches.map(
    ({ server, values }) => `n${server} ${shorten(withoutPadding(values[at]?.text ?? ''), 8)}`,
  ),
);
</script>

{#if key && held.length > 0}
  <text class="over" x={(stage.left + stage.right) / 2} y={stage.bottom - 1} data-key-line>
    {cutTo(`${keyText(key)}: ${held.join(', ')}`, stage.right - stage.left - 12, 12)}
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
