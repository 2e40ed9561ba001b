<script lang="ts">
import { formatCount, formatDuration, formatTime, KIND_NAMES } from '../../drawing/format';
import type { Hit, Point } from '../../drawing/sequence';
/** The tooltip in the view Sequence for the message or event under the pointer. */
import type { EventView, WindowView } from '../../engine/core';
import { stepOf } from '../../state/session/focus.svelte';
import { REPLACED } from '../../state/session/replaced';
import type { Session } from '../../state/session/session.svelte';

interface Props {
  session: Session;
  view: WindowView;
  hovered: Hit;
  at: Point;
  width: number;
  height: number;
}
let { session, view, hovered, at, width, height }: Props = $props();

let event: EventView | undefined = $state.raw();

interface Tip {
  title: string;
  lines: string[];
  event: number | undefined;
  /** The kind of a mark's event. */
  mark?: string | undefined;
}

const tip: Tip = $derived('arrow' in hovered ? arrowTip(hovered.arrow) : markTip(hovered.mark));

/**
 * Describes the message at `index`. `arrows` has an array for each field, and `fate` is 0, 1
 * or 2.
 */
function arrowTip(index: number): Tip {
  const { arrows } = view;
  const kind = view.kinds[arrows.kind[index] ?? 0] ?? 'other';
  const from = view.lanes[arrows.from[index] ?? 0];
  const to = view.lanes[arrows.to[index] ?? 0];
  const sentAt = arrows.sentAt[index] ?? 0;
  const endedAt = arrows.endedAt[index] ?? 0;
  const count = arrows.count[index] ?? 1;
  const end = ['arrived', 'lost', 'expected'][arrows.fate[index] ?? 0];
  const title = `${KIND_NAMES[kind]}, ${from} to ${to}`;
  const lines = [
    `sent ${formatTime(sentAt)}`,
    `${end} ${formatTime(endedAt)}, after ${formatDuration(endedAt - sentAt)}`,
    count > 1 ? `and ${formatCount(count - 1, 'more', 'more')} drawn as one` : '',
  ];
  return { title, lines: lines.filter((line) => line !== ''), event: undefined };
}

function markTip(index: number): Tip {
  const { marks } = view;
  const count = marks.count[index] ?? 1;
  const lane = marks.lane[index] ?? -1;
  const where = lane < 0 ? 'the network' : view.lanes[lane];
  return {
    title: `${where}, ${formatTime(marks.time[index] ?? 0)}`,
    lines: count > 1 ? [`and ${formatCount(count - 1, 'more event')}`] : [],
    event: marks.id[index],
    mark: marks.kind[index],
  };
}

// Reads the event when the pointer rests.
$effect(() => {
  const id = tip.event;
  event = undefined;
  if (id === undefined) return;
  let wanted = true;
  const timer = setTimeout(async () => {
    const events = await session.queue.ask('stepEvents', stepOf(id));
    if (wanted && events !== REPLACED) event = events.find((candidate) => candidate.id === id);
  }, 80);
  return () => {
    wanted = false;
    clearTimeout(timer);
  };
});

const left = $derived(Math.min(at.x + 14, Math.max(4, width - 300)));
const below = $derived(at.y < height / 2);
</script>

<div
  class="tip"
  role="presentation"
  style:left="{left}px"
  style:top={below ? `${at.y + 16}px` : undefined}
  style:bottom={below ? undefined : `${height - at.y + 12}px`}
>
  <p class="title" data-mark={tip.mark}>{tip.title}</p>
  {#if event}
    <p data-kind={event.kind}>{event.caption}</p>
  {/if}
  {#each tip.lines as text (text)}
    <p class="soft">{text}</p>
  {/each}
</div>

<style>
.tip {
  position: absolute;
  z-index: 4;
  max-width: 18rem;
  padding: 4px 8px;
  pointer-events: none;
  background: var(--stage);
  border: 1px solid var(--faint);
  border-radius: 8px;
  color: var(--ink);
  box-shadow: 0 2px 8px rgb(0 0 0 / 0.15);
  font-size: 13px;
  line-height: 1.35;
}
.title {
  font-weight: 600;
}
</style>
