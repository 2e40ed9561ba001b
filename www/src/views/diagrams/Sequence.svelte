<script lang="ts">
/**
 * The view Sequence: a diagram on a canvas, with a lane for each server and client and an arrow for
 * each message.
 */
import ChevronDown from '@lucide/svelte/icons/chevron-down';
import { untrack } from 'svelte';
import { MediaQuery } from 'svelte/reactivity';
import { cutName } from '../../drawing/fit-text';
import { formatTime } from '../../drawing/format';
import { type Hit, hitTest, layoutDiagram, type Point } from '../../drawing/sequence';
import { drawDiagram, type Palette, readPalette } from '../../drawing/sequence-canvas';
import { timeAt } from '../../drawing/time-axis';
import type { WindowView } from '../../engine/core';
import { sequenceMenu } from '../../state/commands/menus';
import { getPage } from '../../state/context';
import { firstEventOf } from '../../state/session/focus.svelte';
import { canvasPainters } from '../../state/share/picture';
import { phone } from '../../ui/phone';
import { canvasRatio, pointIn } from '../../ui/scale.svelte';
import { PAN_ZOOM_KEYS, panAndZoom, panZoomKeys } from '../pan-zoom';
import SequenceTable from './SequenceTable.svelte';
import SequenceTip from './SequenceTip.svelte';

const page = getPage();
const { session, focus, diagram } = page;
const { shown } = session;

let canvas: HTMLCanvasElement | undefined = $state();
/** A hidden element through which the theme's colors are read for the canvas. */
let probe: HTMLElement | undefined = $state();
let width = $state(0);
let height = $state(0);
let hovered: Hit | undefined = $state.raw();
let pointer: Point = $state.raw({ x: 0, y: 0 });
/** How long the last drawing took, in milliseconds. It is published as `data-drawn`. */
let drawnIn = $state(0);
const dark = new MediaQuery('prefers-color-scheme: dark');

/** Time runs down on a phone even above a sheet, where rows would have no room for their names. */
const vertical = $derived(phone.current);
const view = $derived(diagram.view);
const layout = $derived(
  layoutDiagram(
    { width, height, vertical },
    diagram.span,
    view ?? { lanes: [], servers: 0 },
    diagram.hiddenLanes,
  ),
);
const messageCount = $derived(view?.counts.reduce((sum, count) => sum + count, 0) ?? 0);

// The diagram follows the moment shown, and reads what it lacks.
$effect(() => {
  void shown.time;
  untrack(() => diagram.follow());
});
$effect(() => {
  void [diagram.span, diagram.hiddenGroups, diagram.traces, shown.headTime, shown.run];
  void shown.scenario?.actions;
  untrack(() => diagram.fetch());
});

let palette: { key: string; colors: Palette } | undefined;
function currentColors(): Palette | undefined {
  if (!probe) return undefined;
  const key = `${document.documentElement.dataset.theme} ${dark.current}`;
  if (palette?.key !== key) palette = { key, colors: readPalette(probe) };
  return palette.colors;
}

let frame = 0;
$effect(() => {
  const scene = view && {
    view,
    now: shown.time,
    violations: shown.violations,
    event: focus.event,
    hovered,
    chain: focus.chain,
    selection: diagram.selection,
  };
  const current = layout;
  void [dark.current, page.theme.theme];
  cancelAnimationFrame(frame);
  frame = requestAnimationFrame(() => {
    const ctx = canvas?.getContext('2d');
    const colors = currentColors();
    if (!canvas || !ctx || !colors || !scene || width === 0) return;
    const began = performance.now();
    const ratio = canvasRatio();
    const size = [Math.round(width * ratio), Math.round(height * ratio)] as const;
    if (canvas.width !== size[0] || canvas.height !== size[1]) [canvas.width, canvas.height] = size;
    ctx.setTransform(ratio, 0, 0, ratio, 0, 0);
    drawDiagram(ctx, current, scene, colors);
    canvasPainters.set(canvas, (ctx) => drawDiagram(ctx, current, scene, colors));
    drawnIn = performance.now() - began;
  });
});
// The pointer.

const pointOf = (event: MouseEvent): Point => pointIn(canvas, event);
const alongTime = (point: Point): number => (vertical ? point.y : point.x);
const onAxis = ({ x, y }: Point): boolean => (vertical ? x < 50 : y > layout.last);

function onpointermove(event: PointerEvent): void {
  pointer = pointOf(event);
  hovered = event.buttons === 0 && view ? hitTest(layout, view, pointer) : undefined;
}

function onclick(event: MouseEvent): void {
  const point = pointOf(event);
  const hit = view && hitTest(layout, view, point);
  if (view && hit) pick(view, hit, point);
  else void session.playback.seek(timeAt(layout, alongTime(point)));
}

/** Shows the event of a mark or an arrow. If it stands for several, zooms in. */
function pick(windowView: WindowView, hit: Hit, point: Point): void {
  const columns = 'arrow' in hit ? windowView.arrows : windowView.marks;
  const index = 'arrow' in hit ? hit.arrow : hit.mark;
  if ((columns.count[index] ?? 1) > 1) {
    const about = timeAt(layout, alongTime(point));
    const length = (diagram.span.to - diagram.span.from) / 8;
    diagram.show({ from: about - length / 2, to: about + length / 2 });
  } else if ('mark' in hit) {
    focus.select(windowView.marks.id[index] ?? 0, windowView.marks.time[index] ?? 0);
  } else {
    const { arrows } = windowView;
    // The step is 0 while the message is in flight.
    const step = arrows.endedStep[index] ?? 0;
    if (step > 0) focus.select(firstEventOf(step), arrows.endedAt[index] ?? 0);
    if (step === 0 || shown.trace) session.select({ message: arrows.id[index] ?? 0 });
  }
}

const openMenu = (at: HTMLElement | Point): void => {
  page.menu = { label: 'Sequence', at, entries: sequenceMenu(page) };
};

/** Selects the server, client or model of a lane. */
function select(name: string, lane: number): void {
  const id = Number(name.slice(1));
  const node = lane < (view?.servers ?? 0) && shown.nodes[lane];
  if (node) page.clickServer(node);
  else session.select(name === 'model' ? { model: true } : { client: id });
}

/** The names of the visible lanes, with their positions. */
const laneNames = $derived(
  (view?.lanes ?? []).flatMap((name, lane) => {
    const across = layout.lanes[lane];
    return across === undefined ? [] : [{ name, lane, across }];
  }),
);
/** What the menu's button says. */
const hiddenText = $derived.by(() => {
  const [first, ...others] = diagram.hiddenGroups;
  if (first === undefined) return 'All messages';
  return others.length === 0 ? `Without ${first.toLowerCase()}` : 'Some messages';
});
const summary = $derived(
  `${formatTime(diagram.span.from)} to ${formatTime(diagram.span.to)}; ${messageCount} messages near it`,
);
</script>

<div class="whole">
  <button
    class="lifted choose"
    aria-haspopup="menu"
    onclick={(event) => openMenu(event.currentTarget)}
  >
    {hiddenText}
    <ChevronDown />
  </button>
  {#if diagram.table && view}
    <SequenceTable
      {view}
      span={diagram.span}
      hidden={diagram.hiddenLanes}
      {focus}
      isTrace={shown.trace !== undefined}
    />
  {/if}
  <!-- Its keys zoom and pan; everything that can be pressed in it is in the table too. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
  <div
    class={['field', { gone: diagram.table }]}
    role="group"
    aria-label="Sequence, {summary}"
    aria-keyshortcuts={PAN_ZOOM_KEYS}
    tabindex="0"
    data-from={Math.round(diagram.span.from)}
    data-to={Math.round(diagram.span.to)}
    data-arrows={view?.arrows.id.length ?? 0}
    data-messages={messageCount}
    data-marks={view?.marks.count.reduce((sum, count) => sum + count, 0) ?? 0}
    data-merged={view?.mergedWithin ?? 0}
    data-drawn={drawnIn.toFixed(2)}
    bind:clientWidth={width}
    bind:clientHeight={height}
    onkeydown={panZoomKeys(diagram)}
  >
    <canvas
      bind:this={canvas}
      aria-hidden="true"
      class={{ axis: hovered === undefined && onAxis(pointer), hit: hovered !== undefined }}
      style:width="{width}px"
      style:height="{height}px"
      {onpointermove}
      {onclick}
      {@attach panAndZoom(
        diagram,
        () => layout,
        (event) => onAxis(pointOf(event)),
      )}
      onpointerleave={() => (hovered = undefined)}
      oncontextmenu={(event) => {
        event.preventDefault();
        openMenu({ x: event.clientX, y: event.clientY });
      }}
    ></canvas>
    {#each laneNames as { name, lane, across } (name)}
      <button
        class={['lane', { vertical }]}
        style:left="{vertical ? across : 28}px"
        style:top="{vertical ? 2 : across}px"
        data-lane={name}
        onclick={() => select(name, lane)}
      >
        {cutName(name, 60, 16)}
      </button>
    {/each}
    {#if hovered && view}
      <SequenceTip {session} {view} {hovered} at={pointer} {width} {height} />
    {/if}
    {#if diagram.reading}
      <p class="reading" role="status">Loading…</p>
    {/if}
    <span class="probe" bind:this={probe} aria-hidden="true"></span>
  </div>
</div>

<style>
.whole {
  flex: 1;
  min-height: 0;
  display: flex;
  flex-direction: column;
}
.choose {
  position: absolute;
  z-index: 1;
  top: 16px;
  left: 16px;
}
.field {
  flex: 1;
  min-height: 0;
  min-width: 0;
  position: relative;
  overflow: hidden;
}
.field:focus-visible {
  outline-offset: -2px;
}
.field.gone {
  display: none;
}
canvas {
  position: absolute;
  inset: 0;
  display: block;
  touch-action: none;
  cursor: grab;
}
canvas:active {
  cursor: grabbing;
}
canvas.axis {
  cursor: col-resize;
}
canvas.hit {
  cursor: pointer;
}
.lane {
  position: absolute;
  transform: translateY(-50%);
  height: 32px;
  padding: 0 12px;
  font-size: 16px;
  font-weight: 700;
}
.lane.vertical {
  transform: translateX(-50%);
}
.reading {
  position: absolute;
  right: 40px;
  bottom: 8px;
  font-size: 13px;
  color: var(--soft);
}
.probe {
  position: absolute;
  width: 0;
  height: 0;
}
@media (max-width: 699px) {
  .choose {
    display: none;
  }
}
@media (max-height: 499px) {
  .choose {
    top: 8px;
    left: 8px;
  }
}
</style>
