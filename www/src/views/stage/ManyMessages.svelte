<script lang="ts">
/**
 * A canvas over the stage that draws messages as plain shapes, when there are too many for an SVG
 * element each.
 */
import { MediaQuery } from 'svelte/reactivity';
import { shorten } from '../../drawing/format';
import type { PlacedMessage } from '../../drawing/message-positions';
import { HIT_RADIUS } from '../../drawing/message-shapes';
import { MessagePainter } from '../../drawing/messages-canvas';
import { readPalette } from '../../drawing/sequence-canvas';
import { getPage } from '../../state/context';
import { canvasPainters } from '../../state/share/picture';
import { canvasRatio } from '../../ui/scale.svelte';

interface Props {
  width: number;
  height: number;
  messages: readonly PlacedMessage[];
  /** The open message, and the one under the pointer. */
  marked: readonly (number | undefined)[];
}
let { width, height, messages, marked }: Props = $props();
const { theme } = getPage();

let canvas: HTMLCanvasElement | undefined = $state();
const dark = new MediaQuery('prefers-color-scheme: dark');
const ratio = $derived(canvasRatio());

const palette = $derived.by(() => {
  void [dark.current, theme.theme];
  return canvas && readPalette(canvas);
});
const painter = $derived(palette && new MessagePainter(palette, ratio));

$effect(() => {
  const ctx = canvas?.getContext('2d');
  if (!canvas || !ctx || !painter || !palette) return;
  const shown = messages;
  const colors = palette;
  ctx.setTransform(ratio, 0, 0, ratio, 0, 0);
  ctx.clearRect(0, 0, width, height);
  painter.paint(ctx, shown);
  canvasPainters.set(canvas, (ctx, scale) => new MessagePainter(colors, scale).paint(ctx, shown));
});
const labeled = $derived(messages.filter(({ message }) => marked.includes(message.id)));
</script>

<canvas
  bind:this={canvas}
  width={Math.round(width * ratio)}
  height={Math.round(height * ratio)}
  style:width="{width}px"
  style:height="{height}px"
  data-crowd={messages.length}
  aria-hidden="true"
></canvas>
{#if labeled.length > 0}
  <svg {width} {height} aria-hidden="true">
    {#each labeled as { message, at } (message.id)}
      <circle class="ring" cx={at.x} cy={at.y} r={HIT_RADIUS} />
      <text x={at.x} y={at.y - 22}>{shorten(message.label, 24)}</text>
    {/each}
  </svg>
{/if}

<style>
canvas,
svg {
  position: absolute;
  inset: 0;
  pointer-events: none;
}
.ring {
  fill: none;
  stroke: var(--ink);
  stroke-width: 2.5;
}
text {
  font-size: 14px;
  font-weight: 500;
  text-anchor: middle;
  fill: var(--ink);
  paint-order: stroke;
  stroke: var(--stage);
  stroke-width: 7px;
  stroke-linejoin: round;
}
</style>
