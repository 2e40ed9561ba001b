<script lang="ts">
import { CACHE, cacheBox, cacheHeight } from '../../drawing/arrangement';
import { cutTo, widthOf } from '../../drawing/fit-text';
import { formatCount, withoutPadding } from '../../drawing/format';
import { type Box, type Point, termClass } from '../../drawing/geometry';
/**
 * The small cache beside a server on the stage: a few keys, with the values that this server has
 * applied.
 */
import type { KeyName, StageCache, StageKey } from '../../engine/core';
import { getPage } from '../../state/context';
import { keyText } from '../../state/keys.svelte';
import { press } from '../../ui/press';

interface Props {
  cache: StageCache;
  keys: readonly StageKey[];
  room: Box;
  maxRows: number;
  /** Whether there is room below the cache for the number of keys that it doesn't show. */
  hasRoomBelow: boolean;
  server: Point;
  onfollow: (key: KeyName) => void;
}
let { cache, keys, room, maxRows, hasRoomBelow, server, onfollow }: Props = $props();
const { subject, story, walkthroughs } = getPage();

const width = $derived(Math.round(room.right - room.left));
const hasTitle = $derived(room.bottom - room.top > cacheHeight(maxRows, false) + 1);
const [size, inset] = $derived(hasTitle ? [14, 10] : [12, 7]);
const rows = $derived(
  keys.flatMap(({ key, rank }, index) => {
    const value = cache.values[index];
    if (value === undefined || rank >= maxRows) return [];
    const text = withoutPadding(value.text);
    const name = keyText(key);
    const free = width - 2 * inset - 6;
    const short = cutTo(name, Math.max(free * 0.55, free - widthOf(text, size)), size);
    const shown = cutTo(text, free - widthOf(short, size) + 1, size);
    const ttlAt = inset + widthOf(short, size) + 6;
    const ttlRoom = width - inset - widthOf(shown, size) - 4 - ttlAt;
    const ttl =
      value.timeLeft &&
      value.state !== 'uncommitted' &&
      [`TTL ${value.timeLeft}`, 'TTL'].find((text) => widthOf(text, 12) <= ttlRoom);
    return [{ ...value, place: index, key, name, short, shown, ttl, ttlAt }];
  }),
);
/** Whether the step is the tour's answer, which marks its key. */
const isAnswer = $derived(walkthroughs.isOnTour && story.isOver && story.present !== undefined);
/** Whether the server has applied a value that is not committed. */
const isEarly = $derived(rows.some(({ state }) => state === 'uncommitted'));
const hidden = $derived(cache.keys - rows.filter(({ exists }) => exists).length);
const hasFooter = $derived(hidden > 0 && maxRows > 2);
const height = $derived(cacheHeight(Math.max(1, rows.length), hasTitle, hasFooter));
/** During a walkthrough, the cache grows downward, so that its rows stay where they are. */
const { top } = $derived(story.isOpen ? room : cacheBox(room, height, server));
const firstRowY = $derived(CACHE.padding + (hasTitle ? CACHE.title : 0));
const cell = $derived({
  x: CACHE.padding,
  width: width - 2 * CACHE.padding,
  height: CACHE.row - 1,
  rx: 6,
});
</script>

<g transform="translate({room.left} {top})" font-size={size} data-cache={cache.server}>
  <rect class="frame" {width} {height} rx="9" />
  {#if hasTitle}
    <text class={{ early: isEarly }} x={inset} y="17" font-size="12">
      {cutTo(cache.title, width - inset, 12)}
    </text>
  {/if}
  {#each rows as row, at (at)}
    {const writer = $derived(subject.writerOf(cache.server, row.place))}
    <g
      class={[
        'key',
        row.state,
        writer ? termClass(writer.term) : '',
        {
          written: writer,
          answer: isAnswer && row.state !== 'wrong' && !subject.mutesKey(cache.server, row.key),
          muted: !writer && subject.mutesKey(cache.server, row.key),
        },
      ]}
      data-cache-row={row.place}
      transform="translate(0 {firstRowY + at * CACHE.row})"
      role="button"
      tabindex="-1"
      aria-label="{row.name} on n{cache.server}: {row.text}, {row.state}"
      data-tip="{row.name}: {row.text}{row.timeLeft ? `, expires in ${row.timeLeft}` : ''}"
      data-cached={row.name}
      data-value={row.state}
      onclick={() => onfollow(row.key)}
      onkeydown={press(() => onfollow(row.key))}
    >
      {#key row.text}
        <rect class="ground" {...cell} />
      {/key}
      <text x={inset} y="15.5">{row.short}</text>
      <text class={['value', { exists: row.exists }]} x={width - inset} y="15.5">{row.shown}</text>
      {#if row.ttl && row.percentLeft != null}
        <text x={row.ttlAt} y="15.5" font-size="12" data-ttl>{row.ttl}</text>
        <path d="M{inset} 20h{((width - 2 * inset) * row.percentLeft) / 100}" />
      {/if}
    </g>
  {:else}
    <text x={inset} y={firstRowY + 15.5}>no writes yet</text>
  {/each}
  {#if isEarly && !hasTitle}
    <text class="early over" x={inset} y={height + 5}>not committed</text>
  {:else if hasFooter}
    <text x={inset} y={height - 7} font-size="12" data-more>{formatCount(hidden, 'more key')}</text>
  {:else if hidden > 0 && hasRoomBelow}
    {const text = $derived(`${hidden} more`)}
    {const half = $derived(widthOf(text, 12) / 2 + CACHE.padding)}
    <g transform="translate({width / 2} {height})">
      <rect class="frame" x={-half} y="-7" width={2 * half} height="14" rx="7" />
      <text y="4" font-size="12" text-anchor="middle" data-more>{text}</text>
    </g>
  {/if}
</g>

<style>
.frame {
  fill: var(--card);
  stroke: var(--wire);
}
text {
  fill: var(--soft);
}
.key {
  --new: color-mix(in srgb, var(--good) 18%, transparent);
  cursor: pointer;
  outline: none;
}
.ground {
  fill: transparent;
  transition: fill 500ms;
}
.new .ground,
.answer .ground {
  fill: var(--new);
}
.behind .ground {
  stroke: var(--soft);
  stroke-dasharray: 3 3;
}
.uncommitted .ground {
  stroke: var(--warn);
  stroke-width: 1.5;
  stroke-dasharray: 3 3;
}
.early {
  fill: var(--warn);
}
.wrong .ground {
  stroke: var(--bad);
  stroke-width: 1.5;
}
/* A changed value flashes, because at a high speed no frame shows the moment in which it is new. */
.current .ground:has(~ .exists) {
  animation: flash 500ms;
}
.key:hover .ground {
  fill: var(--hover);
  transition: none;
}
.value {
  text-anchor: end;
}
.exists {
  font-weight: 600;
  fill: var(--ink);
}
.behind .value {
  font-weight: 400;
}
.muted .value {
  font-weight: 400;
  fill: var(--soft);
}
.key.muted:not(.wrong, .uncommitted, :hover) .ground {
  fill: transparent;
  stroke: none;
  animation: none;
}
/* A value that the step's entry has written looks like that entry. */
.key.written:not(.wrong) .ground {
  fill: var(--term);
  animation: none;
  transition: none;
}
.written:not(.wrong) text {
  fill: var(--on-term);
}
.wrong .value {
  fill: var(--bad);
}
path {
  stroke: var(--soft);
  stroke-width: 2;
  stroke-linecap: round;
}
@keyframes flash {
  from {
    fill: var(--new);
  }
}
</style>
