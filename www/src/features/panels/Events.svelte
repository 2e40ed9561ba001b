<script lang="ts">
import { WEIGHTS } from '../../drawing/format';
import type { EventView, Weight } from '../../engine/core';
/**
 * The panel Events, which lists the events around the moment shown. A click on one goes to its
 * moment.
 */
import { getPage } from '../../state/context';
import { REPLACED } from '../../state/session/replaced';
import Words from '../../ui/Words.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';

const page = getPage();
const { session, focus } = page;

/** Rows before and after the current one. A button shows earlier ones. */
const ROWS_BEFORE = 120;
const ROWS_AFTER = 60;
/** While time runs, the list shows only the last rows, and changes this often, in milliseconds. */
const ROWS_RUNNING = 30;
const UPDATE_EVERY = 120;
const MAX_CAUSES = 40;
/** How long the list stays still after a touch, in milliseconds. */
const TAP_TIME = 400;

/**
 * The least important events to list: `story` is only key events, `detail` adds more, and `trace`
 * is all.
 */
let weight = $state<Weight>('story');
let extraRows = $state(0);
let list: HTMLElement | undefined = $state();
let past: readonly EventView[] = $state.raw([]);
let future: readonly EventView[] = $state.raw([]);
let drawnAt = 0;

/**
 * Whether a pointer holds the list still while time runs, so that the row it aims at stays in
 * place.
 */
let held = $state(false);
let releaseTimer = 0;
function hold(): void {
  clearTimeout(releaseTimer);
  held = true;
}
/**
 * Lets the list move again. After a touch it waits, because a finger leaves before its tap counts
 * as a click.
 */
function release({ pointerType }: PointerEvent): void {
  clearTimeout(releaseTimer);
  releaseTimer = window.setTimeout(() => (held = false), pointerType === 'mouse' ? 0 : TAP_TIME);
}

/**
 * Returns the events of single requests and their answers. They belong to the story, unlike those
 * of a workload.
 */
function singleRequests(events: readonly EventView[]): ReadonlySet<number> {
  const sent = new Set(
    session.shown.markers.filter(({ kind }) => kind === 'request').map(({ time }) => time),
  );
  const found = new Set<number>();
  const waiting = new Set<string>();
  for (const { id, kind, place, time } of events) {
    if (kind === 'asks' && sent.has(time)) {
      found.add(id);
      waiting.add(place);
    } else if (kind === 'answered' && waiting.has(place)) {
      found.add(id);
      waiting.delete(place);
    }
  }
  return found;
}

$effect(() => {
  const history = session.shown.history;
  const { moving } = session.playback;
  const rowCount = moving ? ROWS_RUNNING : ROWS_BEFORE + extraRows;
  void weight;
  if (moving && (held || performance.now() - drawnAt < UPDATE_EVERY)) return;
  drawnAt = performance.now();

  const single = singleRequests([...history.past, ...history.future]);
  const isShown = (event: EventView): boolean =>
    weight === 'trace' ||
    event.weight === 'story' ||
    event.weight === weight ||
    single.has(event.id);
  const before: EventView[] = [];
  for (let at = history.past.length - 1; at >= 0 && before.length < rowCount; at -= 1) {
    const event = history.past[at];
    if (event !== undefined && isShown(event)) before.push(event);
  }

  past = before.reverse();
  future = moving ? [] : history.future.filter(isShown).slice(0, ROWS_AFTER);
  // Scroll in the next frame, when the new rows are laid out. While time runs, the list shows its
  // end anyway.
  if (!moving) requestAnimationFrame(scrollToCurrent);
});

function scrollToCurrent(): void {
  const row = list?.querySelector<HTMLElement>('[aria-current]');
  if (!row || !list) return;
  const room = list.clientHeight * (future.length > 0 ? 0.65 : 0.95);
  list.scrollTop = row.offsetTop + row.offsetHeight - room;
}

/** The selected event, else the last one. */
const current = $derived(past.find((event) => event.id === focus.event)?.id ?? past.at(-1)?.id);

/** Steps that led to the current event. They are marked once time stands still for a moment. */
let causes: ReadonlySet<number> = $state.raw(new Set());
$effect(() => {
  const event = current;
  causes = new Set();
  if (event === undefined || session.playback.moving || session.shown.isObserved) return undefined;
  let wanted = true;
  const timer = setTimeout(async () => {
    const answer = await session.queue.ask('why', event, MAX_CAUSES);
    if (wanted && answer !== REPLACED) causes = new Set(answer?.causes.map(({ step }) => step));
  }, 150);
  return () => {
    wanted = false;
    clearTimeout(timer);
  };
});
const hidden = $derived(session.shown.history.past.length > past.length);
/**
 * Returns the name of the event's server or client if the caption begins with it, or else an empty
 * string.
 */
function actorOf({ caption, place }: EventView): string {
  const name = session.shown.nameOf(place);
  return caption.startsWith(name) ? name : '';
}
const textAfterActor = (event: EventView): string =>
  actorOf(event) ? event.caption.slice(actorOf(event).length) : ` ${event.caption}`;

function onkeydown(event: KeyboardEvent): void {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (by === undefined || !list) return;
  event.preventDefault();
  const rows: (Element | null)[] = [...list.querySelectorAll('[data-event]')];
  const next = rows[rows.indexOf(document.activeElement) + by];
  if (next instanceof HTMLElement) next.focus();
}
</script>

<PanelHeader title="Events" />
<div class="filter">
  <div class="choice" role="group" aria-label="Which events">
    {#each WEIGHTS as known (known.id)}
      <button aria-pressed={weight === known.id} onclick={() => (weight = known.id)}>
        {known.name}
      </button>
    {/each}
  </div>
</div>
<!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
<ol
  bind:this={list}
  class={{ moving: session.playback.moving }}
  aria-label="Events"
  data-arrows
  {onkeydown}
  onpointerenter={hold}
  onpointerleave={release}
>
  {#if hidden && past.length >= ROWS_BEFORE}
    <li><button class="quiet" onclick={() => (extraRows += 400)}>Show earlier</button></li>
  {/if}
  {#each [...past, ...future] as event (event.id)}
    <li>
      <button
        class={[
          'event',
          { coming: event.step > session.shown.step, cause: causes.has(event.step) },
        ]}
        tabindex={event.id === current ? 0 : -1}
        aria-current={event.id === current ? 'step' : undefined}
        data-event={event.id}
        data-kind={event.kind}
        data-step={event.step}
        onclick={() => focus.select(event.id, event.time)}
        ondblclick={() => page.why(event.id)}
      >
        <span class="num">{(event.time / 1e6).toFixed(3)}</span>
        <span><b>{actorOf(event)}</b><Words text={textAfterActor(event)} /></span>
      </button>
    </li>
  {:else}
    <li class="soft none">Press Play to start.</li>
  {/each}
</ol>

<style>
.filter {
  padding: 18px 20px 10px;
}
ol {
  position: relative;
  flex: 1;
  min-height: 0;
  padding: 0 10px 12px;
  overflow: auto;
  overscroll-behavior: contain;
}
ol.moving {
  display: flex;
  flex-direction: column;
  justify-content: flex-end;
  overflow: hidden;
}
/* A short list stands at the top. */
ol.moving::after {
  content: "";
  flex: 1 0 0;
}
.event {
  display: grid;
  grid-template-columns: 9px 40px 1fr;
  gap: 10px;
  align-items: start;
  width: 100%;
  height: auto;
  min-height: var(--row);
  margin-bottom: 2px;
  padding: 7px 10px;
  font-size: 14px;
  line-height: 1.4;
  text-align: left;
  white-space: normal;
}
.event::before {
  content: "";
  width: 13px;
  height: 13px;
  margin: 3px -2px 0;
  border-radius: 50%;
}
.event.cause::before {
  border: 2px solid var(--soft);
}
.event[aria-current] {
  background: var(--hover);
}
.event[aria-current]::before {
  background: var(--ink);
}
.num {
  font-size: 13px;
  line-height: 1.5;
  color: var(--soft);
}
b {
  font-weight: 600;
}
.coming {
  color: var(--faint);
}
.none {
  padding: 0 10px;
}
</style>
