<script lang="ts">
import type { Point } from '../../drawing/geometry';
import { cutLabelAt } from '../../drawing/links';
import type { Bends, Link } from '../../drawing/stroke';
import type { NodeView } from '../../engine/core';
/** The links between the servers on the stage, with their cuts and a button for each direction. */
import { getPage } from '../../state/context';

interface Props {
  servers: readonly Point[];
  radius: number;
  /**
   * Whether a line divides the groups of a partition. The cut links between them are then not
   * drawn.
   */
  divided: boolean;
  /** Links that the current gesture would cut or heal. */
  crossed: readonly Link[];
  heals: boolean;
  /**
   * Returns the corners of a link between two sites, which runs through the pipe that connects
   * them.
   */
  bends: Bends;
  /** Tells whether the whole pipe between two servers' sites is cut. */
  isPipeCut: (one: number, other: number) => boolean;
  /** The link whose card is open, such as `1-2`. */
  selected: string | undefined;
}
let { servers, radius, divided, crossed, heals, bends, isPipeCut, selected }: Props = $props();
const { session } = getPage();

interface Direction {
  from: number;
  to: number;
  cut: boolean;
  a: Point;
  b: Point;
}

const cuts = $derived(new Set(session.shown.cuts.map((cut) => `${cut.from}>${cut.to}`)));
const leads = (node: NodeView | undefined): boolean =>
  node?.status === 'up' && node.role === 'leader';
const anyLeads = $derived(session.shown.nodes.some(leads));
const links = $derived(
  servers.flatMap((a, at) =>
    servers.slice(at + 1).map((b, next) => {
      const one = at + 1;
      const other = at + next + 2;
      const directions: [Direction, Direction] = [
        { from: one, to: other, cut: cuts.has(`${one}>${other}`), a, b },
        { from: other, to: one, cut: cuts.has(`${other}>${one}`), a: b, b: a },
      ];
      // The leader's links are emphasized, or all links while there is no leader.
      const busy =
        !anyLeads || leads(session.shown.nodes[at]) || leads(session.shown.nodes[at + next + 1]);
      const pipe = bends(one, other);
      const line = [a, ...(pipe ?? []), b].map(({ x, y }) => `${x},${y}`).join(' ');
      // A pipe stands for all links between two sites, so a link that is cut alone gets a line of
      // its own.
      const isInPipe =
        pipe !== undefined && (directions.every(({ cut }) => !cut) || isPipeCut(one, other));
      return { key: `${one}-${other}`, one, other, a, b, directions, busy, line, isInPipe };
    }),
  ),
);
const isCrossed = (one: number, other: number): boolean =>
  crossed.some(([a, b]) => a === one && b === other);

/**
 * Returns a point on the line from `a` to `b`: `along` is measured from its start, or from its end
 * if negative.
 */
function pointOn({ a, b }: { a: Point; b: Point }, along: number, aside: number): string {
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const x = (b.x - a.x) / length;
  const y = (b.y - a.y) / length;
  const far = along < 0 ? length + along : along;
  return `${(a.x + x * far - y * aside).toFixed(1)} ${(a.y + y * far + x * aside).toFixed(1)}`;
}
const arrowPath = (direction: Direction): string =>
  `M${pointOn(direction, radius, 0)}L${pointOn(direction, -radius - 7, 0)}M${pointOn(direction, -radius - 18, 6)}L${pointOn(direction, -radius - 7, 0)}L${pointOn(direction, -radius - 18, -6)}`;
/** Returns the SVG transform that places the button for one direction. */
const buttonPosition = (direction: Direction): string => {
  const length = Math.hypot(direction.b.x - direction.a.x, direction.b.y - direction.a.y);
  const angle =
    (Math.atan2(direction.b.y - direction.a.y, direction.b.x - direction.a.x) * 180) / Math.PI;
  return `translate(${pointOn(direction, length * 0.5 + 17, 0)}) rotate(${angle})`;
};
const toggleCut = ({ from, to, cut }: Direction): void => {
  void session.actions.act({ do: cut ? 'mend' : 'cut', from, to });
};
</script>

{#each links as link (link.key)}
  {const [there, back] = $derived(link.directions)}
  {const both = $derived(there.cut && back.cut)}
  {#if link.isInPipe}
    <g data-cut={both ? `${link.one}<>${link.other}` : undefined}></g>
  {:else if there.cut !== back.cut}
    {const direction = $derived(there.cut ? back : there)}
    {const cut = $derived(there.cut ? there : back)}
    {const text = $derived(cutLabelAt(cut.a, cut.b))}
    <path class="open" d={arrowPath(direction)} />
    <path class="cut" d="M{pointOn(cut, radius * 0.9, 16)}L{pointOn(cut, -radius * 0.9, 16)}" />
    <text x={text.x} y={text.y + 4} text-anchor="middle" data-cut="{cut.from}>{cut.to}">cut</text>
  {:else if !(both && divided)}
    <line
      class={['link', { busy: link.busy, cut: both }]}
      x1={link.a.x}
      y1={link.a.y}
      x2={link.b.x}
      y2={link.b.y}
      data-cut={both ? `${link.one}<>${link.other}` : undefined}
    />
  {:else}
    <g data-cut="{link.one}<>{link.other}"></g>
  {/if}
  {#if isCrossed(link.one, link.other)}
    <polyline class={['crossed', { heals }]} points={link.line} />
  {:else if link.key === selected}
    <polyline class="selected" points={link.line} />
  {/if}
  {#if !link.isInPipe && !session.shown.trace}
    <!-- For keyboards, a server's card has the same buttons. -->
    <g class="reach" data-link={link.key}>
      <line x1={link.a.x} y1={link.a.y} x2={link.b.x} y2={link.b.y} />
      {#each link.directions as direction (direction.from)}
        <g
          class="way"
          role="button"
          tabindex="-1"
          aria-label="{direction.cut ? 'Heal' : 'Cut'} n{direction.from} to n{direction.to}"
          data-way="{direction.from}>{direction.to}"
          transform={buttonPosition(direction)}
          onclick={(event) => {
            event.stopPropagation();
            toggleCut(direction);
          }}
          onkeydown={(event) => event.key === 'Enter' && toggleCut(direction)}
        >
          <circle r="16" />
          <path d={direction.cut ? 'M-4-4L4 4M4-4L-4 4' : 'M-5 0H5M1-4L5 0L1 4'} />
        </g>
      {/each}
    </g>
  {/if}
{/each}

<style>
.link {
  stroke: color-mix(in srgb, var(--ink) 12%, transparent);
  stroke-width: 1.5;
}
polyline {
  fill: none;
  stroke-linejoin: round;
  pointer-events: none;
}
.selected {
  stroke: var(--ink);
  stroke-width: 2.5;
}
.link.busy {
  stroke: var(--wire);
  stroke-width: 2;
}
.cut,
.link.cut {
  stroke: var(--bad);
  stroke-width: 2;
  stroke-linecap: round;
  stroke-dasharray: 1 8;
}
.open {
  fill: none;
  stroke: var(--soft);
  stroke-width: 2;
  stroke-linecap: round;
  stroke-linejoin: round;
}
text {
  font-size: 13px;
  font-weight: 600;
  fill: var(--bad);
}
.crossed {
  stroke: var(--bad);
  stroke-width: 4;
}
.crossed.heals {
  stroke: var(--good);
}
.reach > line {
  stroke: transparent;
  stroke-width: 18;
  cursor: pointer;
}
.reach:hover > line {
  stroke: var(--hover);
  stroke-width: 10;
}
.way {
  opacity: 0;
  cursor: pointer;
}
.reach:hover .way {
  opacity: 1;
}
.way circle {
  fill: var(--card);
  stroke: var(--line);
  stroke-width: 1.5;
}
.way:hover circle {
  stroke: var(--ink);
}
.way path {
  fill: none;
  stroke: var(--ink);
  stroke-width: 1.8;
  stroke-linecap: round;
  stroke-linejoin: round;
}
@media (hover: none) {
  .way {
    display: none;
  }
}
</style>
