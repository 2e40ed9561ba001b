<script lang="ts">
/**
 * The timeline in the time bar. A click goes to a moment, a drag of the position moves through
 * time, and a drag from anywhere else chooses the part to show. Marks of actions can be dragged to
 * another moment.
 */
import { untrack } from 'svelte';
import { formatTime } from '../../drawing/format';
import type { Span } from '../../drawing/time-axis';
import type { ActionView, Marker } from '../../engine/core';
import { getPage } from '../../state/context';
import { partitionPoint } from '../../state/partition-point';
import { ACTION_WAITS } from '../../state/session/actions.svelte';
import { pointIn } from '../../ui/scale.svelte';

const page = getPage();
const { session, zoom, views, diagram, incidents } = page;

/** How near to the position or a mark the pointer must be, in pixels. */
const POSITION_HIT_DISTANCE = 14;
const MARK_HIT_DISTANCE = 7;
/** The distance for a finger, which is less exact. */
const TOUCH_DISTANCE = 22;
/** A shorter drag is a click. */
const CLICK_DISTANCE = 5;
/** Marks closer than this become one; a name needs as much room as it has letters. */
const MIN_DISTANCE = 6;
const LETTER_WIDTH = 6.6;
/** How far a name may stand out at the ends. */
const NAME_OVERHANG = 12;
const NAME_GAP = 10;
const NAME_HEIGHT = 14;
const SHOW_ALL_WIDTH = 76;
/**
 * The least width of the bracket for the sequence diagram's span. A shorter one looks like part of
 * the position.
 */
const MIN_BRACKET = 40;

/** Where marks are close, the one with the highest weight is named. */
const WEIGHT = { request: 0, event: 1, action: 2, crashOrOwn: 3, failure: 4, recovery: 5 } as const;

interface Mark {
  time: number;
  name: string;
  failed: boolean;
  weight: number;
  actions: ActionView[];
  /** How many further marks were merged into this one. */
  more: number;
}

let width = $state(0);
const length = $derived(zoom.span.to - zoom.span.from);
const share = (time: number): number => Math.min(1, Math.max(0, (time - zoom.span.from) / length));
const percent = (time: number): string => `${(share(time) * 100).toFixed(3)}%`;
const within = (time: number): boolean => time >= zoom.span.from && time <= zoom.span.to;

/** The marks depend on this count and not on the logs, which are new objects in most frames. */
const recoveryCount = $derived(session.shown.logs?.keyRecoveries.length);
const recoveries = $derived.by(() => {
  void [recoveryCount, session.shown.markers];
  return untrack(() => session.shown.logs?.keyRecoveries ?? []);
});
const isRecovery = ({ kind, node, time }: Marker): boolean =>
  kind === 'disk' &&
  recoveries.some((recovery) => recovery.server === node && recovery.time === time);

/**
 * Finds the actions that caused a marker: they have the same kind and place, and came at most a
 * moment earlier. `actions` are in the order of time.
 */
function causesOf({ kind, node, time }: Marker, actions: readonly ActionView[]): ActionView[] {
  const timeOf = (index: number): number => actions[index]?.time ?? 0;
  const from = partitionPoint(actions.length, (index) => timeOf(index) + ACTION_WAITS < time);
  const to = partitionPoint(actions.length, (index) => timeOf(index) <= time);
  const place = node == null ? 'world' : `n${node}`;
  return actions
    .slice(from, to)
    .filter((action) => action.marker === kind && action.place === place);
}

function weightOf(marker: Marker, actions: readonly ActionView[]): number {
  if (isRecovery(marker)) return WEIGHT.recovery;
  if (marker.kind === 'violation') return WEIGHT.failure;
  if (marker.kind === 'crash' || actions.some(({ byHand }) => byHand)) return WEIGHT.crashOrOwn;
  return actions.length > 0 ? WEIGHT.action : WEIGHT.event;
}

const marks = $derived.by((): Mark[] => {
  const actions = session.shown.scenario?.actions ?? [];
  const events = session.shown.markers.flatMap((marker): Omit<Mark, 'more'>[] => {
    if (marker.kind === 'request' || (marker.kind === 'alert' && !session.shown.recording))
      return [];
    const causes = causesOf(marker, actions);
    const failed = marker.kind === 'violation';
    const name = failed ? 'check failed' : marker.label;
    return [{ time: marker.time, name, failed, weight: weightOf(marker, causes), actions: causes }];
  });

  const markedActions = new Set(events.flatMap(({ actions }) => actions));
  const others = actions
    .filter((action) => !markedActions.has(action))
    .map((action) => ({
      time: action.time,
      name: action.label,
      failed: false,
      weight: WEIGHT.request,
      actions: [action],
    }));

  const failures = incidents.failures.map(({ from, label }) => {
    // If a crash began these failures, the mark names both.
    const stop = session.shown.markers.find(({ kind, time }) => kind === 'crash' && time === from);
    const name = stop ? `${stop.label}: ${label}` : label;
    return { time: from, name, failed: true, weight: WEIGHT.failure, actions: [] };
  });

  const { from, to } = zoom.span;
  const minGap = (MIN_DISTANCE * length) / width;
  const merged: Mark[] = [];
  for (const mark of [...events, ...others, ...failures].sort((a, b) => a.time - b.time)) {
    if (mark.time < from || mark.time > to) continue;
    const before = merged.at(-1);
    if (before && mark.time - before.time < minGap) {
      const { name, weight, time } = mark;
      const isOwn = weight === before.weight && mark.actions.some(({ byHand }) => byHand);
      if (weight > before.weight || isOwn) Object.assign(before, { name, weight, time });
      before.failed ||= mark.failed;
      before.actions.push(...mark.actions);
      before.more += 1;
    } else merged.push({ ...mark, more: 0 });
  }
  // One action can cause several of the merged events.
  return merged.map((mark) => ({ ...mark, actions: [...new Set(mark.actions)] }));
});
/**
 * The visitor's next action after the moment shown, unless the open steps lead to it. Its name and
 * a button stand above its mark.
 */
const upcoming = $derived.by(() => {
  const action = session.actions.comesAgain;
  if (!action || page.walkthroughs.actionWalkthrough?.ids.includes(action.id)) return undefined;
  return within(action.time) ? action : undefined;
});
let upcomingWidth = $state(0);
const upcomingRoom = $derived(zoom.zoomed ? width - SHOW_ALL_WIDTH : width);
const upcomingFrom = $derived.by(() => {
  const middle = upcoming ? pixelAt(upcoming.time) : 0;
  return Math.max(0, Math.min(middle - upcomingWidth / 2, upcomingRoom - upcomingWidth));
});
/**
 * The marks whose names have room, each with its name's offset. The most important go first, then
 * the newest.
 */
const names = $derived.by(() => {
  const shown = new Map<Mark, number>();
  const end = zoom.zoomed ? width - SHOW_ALL_WIDTH : width + NAME_OVERHANG;
  const placed: { at: number; from: number; to: number }[] = upcoming
    ? [{ at: pixelAt(upcoming.time), from: upcomingFrom, to: upcomingFrom + upcomingWidth }]
    : [];
  // In a walkthrough, the names of later marks would give its next steps away.
  const newest = marks
    .filter(({ time }) => !page.story.isTold || time <= session.shown.time)
    .filter(({ actions }) => !upcoming || !actions.includes(upcoming))
    .toReversed();

  for (const mark of newest.sort((a, b) => b.weight - a.weight)) {
    const at = pixelAt(mark.time);
    const half = halfWidth(mark);
    const before = placed.filter((label) => label.at <= at).map(({ to }) => to + NAME_GAP);
    const after = placed.filter((label) => label.at > at).map(({ from }) => from - NAME_GAP);
    const first = Math.max(0, ...before);
    const last = Math.min(end, ...after);
    const from = Math.max(first, Math.min(at - half, last - 2 * half));
    const moved = from - (at - half);
    // The mark stays below the middle of its name, except at the ends.
    const farthest = from === 0 || from + 2 * half === end ? half - 4 : half / 2;
    if (Math.abs(moved) > farthest || from + 2 * half > last) continue;
    placed.push({ at, from, to: from + 2 * half });
    shown.set(mark, moved);
  }
  return shown;
});

/** The part that the sequence diagram shows. */
const visible = $derived.by(() => {
  const { from, to } = diagram.span;
  const isLong = pixelAt(to) - pixelAt(from) >= MIN_BRACKET;
  return views.shown === 'sequence' && isLong ? { from, to } : undefined;
});

let pressedAt = 0;
let clickedActions: readonly ActionView[] = [];
/** What the pressed pointer drags: the position, a new selection or an action. */
let drag: 'position' | { from: number } | { action: ActionView; to: number } | undefined =
  $state.raw();
let selection: Span | undefined = $state.raw();
let tip: { at: number; text: string } | undefined = $state.raw();

const timeAt = (at: number): number =>
  Math.round(zoom.span.from + (Math.min(Math.max(at, 0), width) / Math.max(1, width)) * length);
const pointerX = (event: PointerEvent): number => pointIn(zoom.timeline, event).x;
const pixelAt = (time: number): number => share(time) * width;
const halfWidth = ({ name }: Mark): number => (name.length * LETTER_WIDTH) / 2;
/** Returns the marks at the pointer, or whose names are there, the nearest first. */
function marksAt(event: PointerEvent, reach = MARK_HIT_DISTANCE): Mark[] {
  const at = pointerX(event);
  const onNames = pointIn(zoom.timeline, event).y < NAME_HEIGHT;
  const distance = (mark: Mark): number => {
    const moved = names.get(mark);
    const named = onNames && moved !== undefined;
    const off = Math.abs(pixelAt(mark.time) + (named ? moved : 0) - at);
    return named ? Math.max(0, off - halfWidth(mark)) : off;
  };
  const near = marks.filter((mark) => distance(mark) <= reach);
  return near.sort((a, b) => distance(a) - distance(b));
}

function onpointerdown(event: PointerEvent & { currentTarget: HTMLElement }): void {
  if (event.button !== 0) return;
  event.preventDefault();
  event.currentTarget.setPointerCapture(event.pointerId);
  const at = pointerX(event);
  pressedAt = at;
  const distanceTo = (time: number): number =>
    within(time) ? Math.abs(at - pixelAt(time)) : Number.POSITIVE_INFINITY;
  const action = marksAt(event)[0]?.actions[0];
  if (action && distanceTo(action.time) < distanceTo(session.shown.time)) drag = { action, to: at };
  else drag = distanceTo(session.shown.time) <= POSITION_HIT_DISTANCE ? 'position' : { from: at };
}

function onpointermove(event: PointerEvent): void {
  const at = pointerX(event);
  if (drag === 'position') void session.playback.seek(timeAt(at));
  else if (drag !== undefined && 'action' in drag) drag = { ...drag, to: at };
  else if (drag !== undefined) {
    const from = Math.min(drag.from, at);
    const to = Math.max(drag.from, at);
    selection = to - from < CLICK_DISTANCE ? undefined : { from: timeAt(from), to: timeAt(to) };
  }
  tip = { at: share(timeAt(at)), text: tipText(event) };
}

function onpointerup(event: PointerEvent): void {
  const at = pointerX(event);
  const clicked = Math.abs(at - pressedAt) < CLICK_DISTANCE;
  const touched = event.pointerType === 'touch' && marksAt(event, TOUCH_DISTANCE);
  const near = touched || marksAt(event).slice(0, 1);
  const actions = near.flatMap((mark) => mark.actions);
  clickedActions = clicked ? actions.sort((a, b) => a.time - b.time) : [];
  if (selection !== undefined) zoom.show(selection);
  else if (clickedActions.length === 0 && drag !== undefined) {
    const time = timeAt(at);
    if (typeof drag === 'object' && 'action' in drag) {
      const { id } = drag.action;
      page.inputs.run(() => session.actions.moveAction(id, time));
    } else {
      const mark = clicked ? marksAt(event)[0] : undefined;
      page.inputs.run(() => session.playback.seek(mark?.time ?? time));
    }
  }
  release();
}

/**
 * Opens the menu of the clicked actions. If it opened on `pointerup`, it would lie under the finger
 * and get the click.
 */
function onclick(event: MouseEvent): void {
  if (clickedActions.length === 0) return;
  page.menu = {
    label: 'Actions',
    at: { x: event.clientX, y: event.clientY },
    entries: clickedActions.flatMap((action) => [
      { heading: `${action.label}, ${formatTime(action.time)}` },
      { name: 'Show the steps', run: () => page.walkthroughs.show(action) },
      { name: 'Go to just before it', run: () => session.playback.seek(action.time - 1) },
      { name: removalLabel(action.id), run: () => session.actions.undoOrRemove(action.id) },
    ]),
  };
}

const removalLabel = (id: number): string =>
  session.actions.isOfLastEdit(id) ? 'Undo' : 'Remove this action';

function release(): void {
  drag = undefined;
  selection = undefined;
  tip = undefined;
}

function tipText(event: PointerEvent): string {
  const at = pointerX(event);
  if (selection !== undefined)
    return `Show ${formatTime(selection.from)} to ${formatTime(selection.to)}`;
  if (drag !== undefined && typeof drag === 'object' && 'action' in drag) {
    return `${drag.action.label}: move to ${formatTime(timeAt(at))}`;
  }
  const [mark] = marksAt(event);
  if (mark === undefined) {
    const time = timeAt(at);
    const isThinned = time < (session.shown.thinnedBefore ?? 0);
    return `${formatTime(time)}${isThinned ? ': takes longer, because less is kept to save memory' : ''}`;
  }
  return `${formatTime(mark.time)}: ${mark.name}${mark.more > 0 ? `, and ${mark.more} more` : ''}`;
}

// Handles Page Up and Page Down. Arrow keys step by event, as everywhere in the playground.
function onkeydown(event: KeyboardEvent): void {
  if (event.key === 'PageUp') void session.playback.seek(session.shown.time + length / 20);
  else if (event.key === 'PageDown') void session.playback.seek(session.shown.time - length / 20);
  else return;
  event.preventDefault();
}
$effect(() => {
  void session.shown.time;
  untrack(() => zoom.follow());
});
</script>

<div class="timeline" bind:clientWidth={width}>
  <div class="rail" aria-hidden="true" bind:this={zoom.timeline}>
    <i class="all"></i>
    <i class="known" style:width={percent(session.shown.headTime)}></i>
    <i class="done" style:width={percent(session.shown.time)}></i>
    {#each incidents.failures as { from, until }, at (at)}
      <i class="failures" style:left={percent(from)} style:right="{100 - share(until) * 100}%"></i>
    {/each}
    {#each marks as mark (`${mark.time} ${mark.name}`)}
      <span
        class={[
          'mark',
          {
            failed: mark.failed,
            recovery: mark.weight === WEIGHT.recovery,
            movable: mark.actions.length > 0,
          },
        ]}
        style:left={percent(mark.time)}
        data-mark={mark.name}
        data-action={mark.actions[0]?.id}
      >
        <span style:translate="{names.get(mark) ?? 0}px">{names.has(mark) ? mark.name : ''}</span>
      </span>
    {/each}
    {#if visible}
      <i
        class="visible"
        style:left={percent(visible.from)}
        style:right="{100 - share(visible.to) * 100}%"
      ></i>
    {/if}
    {#if selection}
      <i
        class="selection"
        style:left={percent(selection.from)}
        style:right="{100 - share(selection.to) * 100}%"
      ></i>
    {/if}
    {#if zoom.dropTime !== undefined}
      <i class="aim" data-aim style:left={percent(zoom.dropTime)}></i>
    {/if}
    {#if within(session.shown.time)}
      <i class="knob" style:left={percent(session.shown.time)}></i>
    {/if}
  </div>
  <input
    type="range"
    data-timeline
    min={zoom.span.from}
    max={zoom.span.to}
    step="1"
    value={session.shown.time}
    aria-label="Timeline"
    aria-valuetext="{formatTime(session.shown.time)} of {formatTime(zoom.whole.to)}"
    oninput={(event) => session.playback.seek(Number(event.currentTarget.value))}
    {onkeydown}
  >
  <div
    class="pointer-area"
    aria-hidden="true"
    data-rail
    {onpointerdown}
    {onpointermove}
    {onpointerup}
    {onclick}
    onpointercancel={release}
    onpointerenter={zoom.hold}
    onpointerleave={() => {
      zoom.release();
      if (drag === undefined) tip = undefined;
    }}
  ></div>
  {#if upcoming}
    {const { id, label } = $derived(upcoming)}
    <p
      class="again"
      style:left="{upcomingFrom}px"
      style:max-width="{upcomingRoom}px"
      bind:clientWidth={upcomingWidth}
    >
      <span class="wide">If you change nothing:</span>
      <span class="name">{label}</span>
      <button class="quiet" onclick={() => session.actions.undoOrRemove(id)}>
        {removalLabel(id)}
      </button>
    </p>
  {/if}
  {#if zoom.zoomed}
    <button class="quiet show-all" onclick={() => zoom.reset()}>Show all</button>
  {/if}
  {#if tip}
    <div class="tip" aria-hidden="true" style:--at={tip.at}>{tip.text}</div>
  {/if}
</div>

<style>
.timeline {
  position: relative;
  height: 32px;
}
input {
  position: absolute;
  inset: 0;
  width: 100%;
  height: 100% !important;
  margin: 0;
  opacity: 0;
}
/* A finger that moves along the timeline must not scroll the page. */
.pointer-area {
  position: absolute;
  inset: -6px 0;
  cursor: pointer;
  touch-action: none;
}
.rail:has(+ input:focus-visible) {
  border-radius: 6px;
  outline: 2px solid var(--ink);
  outline-offset: 4px;
}
.rail {
  position: absolute;
  inset: 0;
}
i {
  position: absolute;
  top: 17px;
  left: 0;
  height: 4px;
  border-radius: 2px;
  background: color-mix(in srgb, var(--ink) 18%, var(--ground));
}
.all {
  right: 0;
  opacity: 0.4;
}
.done {
  background: var(--ink);
}
.failures {
  background: var(--bad);
}
.knob {
  top: 12px;
  width: 14px;
  height: 14px;
  margin-left: -7px;
  border-radius: 50%;
  background: var(--ink);
  box-shadow: 0 0 0 3px var(--ground);
}
.mark {
  position: absolute;
  top: -4px;
  height: 27px;
  translate: -50%;
  font-size: 12px;
  line-height: 18px;
  white-space: nowrap;
  color: var(--soft);
}
.mark span {
  display: block;
  min-height: 1px;
}
.mark::after {
  content: "";
  position: absolute;
  left: 50%;
  top: 19px;
  width: 2px;
  height: 8px;
  margin-left: -1px;
  border-radius: 1px;
  background: var(--ink);
}
.mark.movable::after {
  top: 18px;
  width: 4px;
  height: 10px;
  margin-left: -2px;
  border-radius: 2px;
  box-shadow: 0 0 0 2px var(--ground);
}
.mark.failed {
  color: var(--bad);
}
.mark.failed::after {
  background: var(--bad);
}
.selection {
  top: 6px;
  height: 26px;
  left: auto;
  border-inline: 2px solid var(--ink);
  background: var(--hover);
}
.visible {
  top: 25px;
  height: 6px;
  border: 1.5px solid var(--faint);
  border-top: 0;
  border-radius: 0 0 3px 3px;
}
.aim {
  top: 4px;
  width: 2px;
  height: 28px;
  margin-left: -1px;
  background: var(--ink);
}
.again {
  position: absolute;
  top: -7px;
  display: flex;
  gap: 4px;
  font-size: 12px;
  line-height: 22px;
  white-space: nowrap;
  pointer-events: none;
}
.again .name {
  overflow: hidden;
  text-overflow: ellipsis;
}
.again button {
  flex: none;
  position: relative;
  pointer-events: auto;
}
.show-all {
  position: absolute;
  top: -7px;
  right: 0;
}
:is(.again button, .show-all) {
  height: 22px;
  padding: 0 8px;
  border-radius: 8px;
  font-size: 12px;
}
/* These low buttons get a larger area for clicks. */
:is(.again button, .show-all)::after {
  content: "";
  position: absolute;
  inset: -12px -4px -2px;
}
.tip {
  position: absolute;
  bottom: calc(100% + 2px);
  left: calc(var(--at) * 100%);
  translate: calc(var(--at) * -100%);
  z-index: 4;
  padding: 3px 8px;
  border-radius: 8px;
  background: var(--ink);
  color: var(--stage);
  font-size: 12px;
  white-space: nowrap;
  pointer-events: none;
}
@media (forced-colors: active) {
  i {
    background: var(--wire);
  }
  .all {
    height: 2px;
    margin-top: 1px;
    opacity: 1;
  }
}
@media (max-width: 699px) {
  .timeline {
    order: -1;
    grid-column: 1 / 3;
  }
  .mark:where(:not(.recovery)) {
    color: transparent;
  }
  .again .wide {
    display: none;
  }
}
@media (max-height: 499px) {
  .timeline {
    order: 0;
    grid-column: auto;
  }
}
</style>
