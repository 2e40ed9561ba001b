<script lang="ts">
/**
 * A pipe on the stage: the connection between two sites, or a link with its own limits. It fills as
 * bandwidth is used.
 */
import { isBetweenSites, linkName, type PlacedPipe } from '../../drawing/links';
import { press } from '../../ui/press';

interface Props {
  pipe: PlacedPipe;
  /** The index among the pipes of the stage. */
  place: number;
  fontSize: number;
  selected: boolean;
  tabindex: 0 | -1;
  onclick: () => void;
}
let { pipe, place, fontSize, selected, tabindex, onclick }: Props = $props();

/** The approximate length of one of the blocks that fill the pipe, in pixels. */
const BLOCK = 44;
const GAP = 4;

const { link, from, to, thickness, isCut } = $derived(pipe);
const length = $derived(Math.hypot(to.x - from.x, to.y - from.y));
const angle = $derived((Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI);
const isFull = $derived(link.filledBy != null && !isCut);
const status = $derived.by(() => {
  if (isCut) return 'cut';
  return isFull ? 'full' : 'open';
});
const blocks = $derived(Math.max(3, Math.round(length / BLOCK)));
const filled = $derived.by(() => {
  if (isCut) return 0;
  if (isFull) return blocks;
  return Math.min(blocks - 1, Math.round((blocks * link.busyPercent) / 100));
});
const pitch = $derived((length - thickness / 2 - GAP) / blocks);
const label = $derived(
  [
    `${isBetweenSites(link.ends) ? 'Connection' : 'Link'} between ${linkName(link.ends)}`,
    ...link.words,
    ...(status === 'open' ? [] : [status]),
  ].join(', '),
);
</script>

<g
  class={['pipe', { selected }]}
  role="button"
  {tabindex}
  aria-label={label}
  aria-pressed={selected}
  data-pipe={place}
  data-state={status}
  {onclick}
  onkeydown={press(onclick)}
>
  <g transform="translate({from.x} {from.y}) rotate({angle})">
    <rect class="reach" y={-thickness} width={length} height={2 * thickness} />
    <rect class="wall" y={-thickness / 2} width={length} height={thickness} rx={thickness / 2} />
    {#each { length: filled }, at}
      <rect
        class="block"
        x={thickness / 4 + GAP + at * pitch}
        y={-thickness / 4}
        width={Math.max(0, pitch - GAP)}
        height={thickness / 2}
        rx="3"
      />
    {/each}
  </g>
  {#each pipe.lines as { text, tone, at }, row (row)}
    <text class="over {tone}" x={at.x} y={at.y} font-size={fontSize}>{text}{' '}</text>
  {/each}
</g>

<style>
.pipe {
  cursor: pointer;
  outline: none;
}
.reach {
  fill: transparent;
}
.wall {
  fill: var(--card);
  stroke: var(--faint);
  stroke-width: 1.5;
}
[data-state="cut"] .wall {
  stroke: var(--bad);
  stroke-dasharray: 3 5;
}
.selected .wall,
.pipe:focus-visible .wall {
  stroke: var(--ink);
  stroke-width: 2.5;
}
.pipe:hover .wall {
  stroke: var(--ink);
}
.block {
  fill: var(--snapshot);
}
text {
  text-anchor: middle;
  font-weight: 600;
  fill: var(--ink);
}
.full {
  font-weight: 500;
  fill: var(--warn);
}
.cut {
  fill: var(--bad);
}
</style>
