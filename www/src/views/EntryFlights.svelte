<script lang="ts">
/**
 * Continues a chip's way inside a server. When a step plays, a named entry flies from its server
 * into the log, and from there into the cache. The flights are an overlay, since the stage and the
 * logs are separate drawings.
 */
import { untrack } from 'svelte';
import { prefersReducedMotion } from 'svelte/motion';
import { shorten, withoutPadding } from '../drawing/format';
import { termClass } from '../drawing/geometry';
import type { StageEntry } from '../engine/core';
import { getPage } from '../state/context';
import { boxOf } from '../ui/scale.svelte';

const { session, subject } = getPage();
const { shown, playback } = session;

/** An entry on its way between two elements, which selectors name. */
interface Flight {
  entry: StageEntry;
  from: string;
  to: string;
}

const FLIGHT_TIME = 700;
const MAX_LETTERS = 22;

let flights: Flight[] = $state.raw([]);
/** The servers in the last frame, if the run was then playing toward a step. */
let before: typeof shown.nodes = [];

/** Returns the named entries that a server has appended or applied since the last frame. */
function arrivalsAt({ id, last, applied }: (typeof before)[number]): Flight[] {
  const cellOf = ({ index }: StageEntry): string => `[data-log="${id}"] [data-entry="${index}"]`;
  const intoLog = subject
    .entriesAt(id)
    .filter(({ index }) => index > last)
    .map((entry) => ({ entry, from: `[data-node="${id}"] .name`, to: cellOf(entry) }));
  const intoCache = (shown.stage?.keys ?? []).flatMap((_, row) => {
    const entry = subject.writerOf(id, row);
    if (entry === undefined || entry.index <= applied) return [];
    return { entry, from: cellOf(entry), to: `[data-cache="${id}"] [data-cache-row="${row}"]` };
  });
  return [...intoLog, ...intoCache];
}

$effect(() => {
  const running = shown.nodes.filter(({ status }) => status === 'up');
  const isPlayingToStep = playback.playsTo !== undefined && !prefersReducedMotion.current;
  untrack(() => {
    const arrivals = before.flatMap(arrivalsAt);
    if (arrivals.length > 0) flights = [...flights, ...arrivals];
  });
  before = isPlayingToStep ? running : [];
});

function fly(element: HTMLElement, flight: Flight): void {
  const ends = [flight.from, flight.to].flatMap((end) => boxOf(document.querySelector(end)) ?? []);
  const keyframes = ends.map(({ x, y, width, height }) => ({
    transform: `translate(${x + width / 2}px, ${y + height / 2}px)`,
    visibility: 'visible',
  }));
  const duration = ends.length === 2 ? FLIGHT_TIME : 0;
  element.animate(keyframes, { duration, easing: 'ease-in-out' }).onfinish = () => {
    flights = flights.filter((other) => other !== flight);
  };
}
</script>

{#each flights as flight (flight)}
  <span
    class={termClass(flight.entry.term)}
    aria-hidden="true"
    data-flight={flight.to}
    {@attach (element) => untrack(() => fly(element, flight))}
  >
    <b>{flight.entry.index}</b>
    {shorten(withoutPadding(flight.entry.text), MAX_LETTERS)}
  </span>
{/each}

<style>
span {
  position: fixed;
  top: 0;
  left: 0;
  z-index: 2;
  translate: -50% -50%;
  visibility: hidden;
  padding: 0 8px;
  border-radius: 6px;
  outline: 1.6px solid var(--ink);
  background: var(--term);
  color: var(--on-term);
  font-size: 13px;
  line-height: 22px;
  white-space: nowrap;
  pointer-events: none;
}
</style>
