<script lang="ts">
/**
 * What a trace's program printed in the step shown, on the stage: beside its server, or else below
 * the cluster.
 */
import type { Snippet } from 'svelte';
import type { StageLayout } from '../../drawing/geometry';
import { getPage } from '../../state/context';
import Printed from './Printed.svelte';

let { stage, hasRoomBelow }: { stage: StageLayout; hasRoomBelow: boolean } = $props();
const { session } = getPage();

/** The gap between a server and its output. All sizes here are in pixels. */
const GAP = 16;
const MIN_WIDTH = 150;
const MAX_WIDTH = 340;

function positionStyle(server: number): string | undefined {
  const at = stage.nodes[server - 1];
  if (at === undefined) return undefined;
  const isRight = at.x >= stage.middle - 1;
  const x = at.x + (isRight ? 1 : -1) * (stage.radius + GAP);
  const room = Math.min(MAX_WIDTH, (isRight ? stage.right - x : x - stage.left) - GAP / 2);
  const shift = `${isRight ? 0 : -100}% max(-50%, ${GAP - at.y}px)`;
  if (room >= MIN_WIDTH)
    return `left: ${x}px; top: ${at.y}px; max-width: ${room}px; translate: ${shift}`;
  const width = stage.right - stage.left - 2 * GAP;
  return hasRoomBelow
    ? `left: ${stage.left + GAP}px; bottom: ${GAP}px; width: ${width}px`
    : undefined;
}
</script>

<Printed step={session.shown.step}>
  {#snippet frame(server: number, notes: Snippet)}
    {const style = $derived(positionStyle(server))}
    {#if style}
      <div {style}>{@render notes()}</div>
    {/if}
  {/snippet}
</Printed>

<style>
div {
  position: absolute;
  width: max-content;
}
</style>
