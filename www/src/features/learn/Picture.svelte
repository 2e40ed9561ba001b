<script lang="ts">
/** The small drawing on a topic's card on Home, in the shapes and colors of the stage. */
import { CROWN } from '../../drawing/geometry';

let { of }: { of: string } = $props();
</script>

{#snippet server(x: number, y: number, term: number, look = '', radius = 16)}
  <g class="server term-{term} {look}" transform="translate({x} {y})">
    <circle r={radius} />
    {#if look.includes('leader')}
      <path class="crown" d={CROWN} transform="translate(0 {-radius}) scale(0.55)" />
    {/if}
  </g>
{/snippet}
{#snippet entries(x: number, y: number, term: number, count: number, last = '')}
  {#each { length: count }, at}
    <rect
      class="entry term-{term} {at === count - 1 ? last : ''}"
      x={x + 22 * at}
      {y}
      width="18"
      height="15"
      rx="4"
    />
  {/each}
{/snippet}
{#snippet clock(x: number, look: string, hands: string)}
  <g class="clock {look}" transform="translate({x} 60)">
    <circle r="17" />
    <path d={hands} />
  </g>
{/snippet}

<svg viewBox="-5 0 230 116" aria-hidden="true">
  {#if of === 'election'}
    <path class="link" d="M46 82H174L110 34Z" />
    {@render server(110, 34, 1, 'down')}
    {@render server(46, 82, 2)}
    {@render server(174, 82, 2, 'leader')}
  {:else if of === 'write'}
    {@render entries(98, 37, 2, 5)}
    {@render entries(98, 56, 2, 5, 'pale')}
    {@render entries(98, 75, 2, 5, 'open')}
    <path class="committed" d="M206 35V54H184V92" />
    <path class="route" d="M56 64Q74 64 92 48" />
    <rect class="client" x="18" y="49" width="38" height="30" rx="9" />
  {:else if of === 'catch-up'}
    {@render entries(22, 32, 4, 8)}
    {@render entries(22, 79, 4, 5, 'open')}
    {#each [0, 1, 2] as at (at)}
      <g class="append term-4" transform="translate({141.5 + 22 * at} {67.5 - 6 * at})">
        <path d="M0-17.5v{16 - 6 * at}" />
        <rect x="-5.5" y="-5.5" width="11" height="11" rx="3" />
      </g>
    {/each}
  {:else if of === 'partition'}
    <rect class="side" x="5" y="30" width="82" height="60" rx="30" />
    <rect class="side majority" x="103" y="30" width="112" height="60" rx="30" />
    <path class="cut" d="M95 22V98" />
    {@render server(30, 62, 1, 'leader', 12)}
    {@render server(62, 62, 1, '', 12)}
    {@render server(127, 62, 2, '', 12)}
    {@render server(159, 62, 2, 'leader', 12)}
    {@render server(191, 62, 2, '', 12)}
  {:else if of === 'logs'}
    {@render entries(42, 37, 1, 4)}
    {@render entries(130, 37, 4, 3)}
    {@render entries(42, 64, 1, 4)}
    {@render entries(130, 64, 3, 1, 'differs')}
    {@render entries(152, 64, 3, 1, 'differs')}
  {:else if of === 'snapshots'}
    {@render entries(22, 37, 5, 3)}
    {@render entries(22, 56, 5, 3)}
    <rect class="snapshot" x="22" y="75" width="176" height="17" rx="4" />
  {:else if of === 'reads'}
    <circle class="lease" cx="54" cy="62" r="27" pathLength="100" transform="rotate(-90 54 62)" />
    {@render server(54, 62, 2, 'leader', 20)}
    {@render clock(128, '', 'M0-10V0L6 4')}
    {@render clock(178, 'wrong', 'M0-10V0L-7-2')}
  {:else if of === 'cache'}
    {#each [
      [16, 28, 44, 36, 30],
      [16, 68, 26, 22, 12],
      [46, 68, 14, 22, 20],
      [64, 28, 34, 20, 16],
      [64, 52, 34, 38, 8],
    ] as [x, y, width, height, use] (`${x} ${y}`)}
      <rect class="key" {x} {y} {width} {height} rx="4" style:--use="{use}%" />
    {/each}
    <path class="route" d="M154 58H64" />
    <path class="refused" d="M32 40l12 12m0-12l-12 12" />
    <path class="client" d="M162 34h32l8 8v32l-8 8h-32l-8-8v-32z" />
  {/if}
</svg>

<style>
svg {
  flex: none;
  width: 80px;
  margin-right: -4px;
}
.server circle {
  fill: var(--card);
  stroke: var(--edge);
  stroke-width: 2.5;
}
.server.leader circle {
  fill: var(--term);
  stroke-width: 1.5;
}
.server.down circle {
  fill: var(--card);
  stroke: var(--faint);
  stroke-width: 1.8;
  stroke-linecap: round;
  stroke-dasharray: 3 4.5;
}
.crown {
  fill: var(--ink);
  stroke: var(--ink);
  stroke-width: 3;
  stroke-linejoin: round;
}
.entry {
  fill: var(--term);
}
.entry.pale {
  fill: color-mix(in srgb, var(--term) 36%, var(--card));
}
.entry.open {
  fill: none;
  stroke: var(--soft);
  stroke-width: 1.3;
  stroke-dasharray: 2.5 2.5;
}
.entry.differs {
  stroke: var(--bad);
  stroke-width: 1.8;
}
.snapshot {
  fill: color-mix(in srgb, var(--ink) 14%, var(--card));
}
.link,
.route,
.cut,
.committed,
.refused,
.lease,
.clock :is(circle, path) {
  fill: none;
  stroke-width: 1.8;
  stroke-linecap: round;
  stroke-linejoin: round;
}
.link {
  stroke: var(--wire);
}
.route {
  stroke: var(--soft);
  stroke-dasharray: 1 5;
}
.cut {
  stroke: var(--bad);
  stroke-width: 2;
  stroke-dasharray: 1 5;
}
.committed {
  stroke: var(--ink);
  stroke-width: 2;
}
.client {
  fill: var(--card);
  stroke: var(--soft);
  stroke-width: 1.6;
}
.side {
  fill: color-mix(in srgb, var(--ink) 5%, var(--card));
}
.side.majority {
  fill: color-mix(in srgb, var(--good) 10%, var(--card));
}
.append path {
  stroke: var(--term);
  stroke-width: 4;
  opacity: 0.35;
}
.append rect {
  fill: var(--term);
  stroke: var(--ink);
  stroke-width: 1.3;
}
.lease {
  stroke: var(--good);
  stroke-width: 3;
  stroke-dasharray: 68 100;
}
.clock :is(circle, path) {
  stroke: var(--soft);
}
.clock.wrong :is(circle, path) {
  stroke: var(--bad);
}
.key {
  fill: color-mix(in srgb, var(--ink) var(--use), var(--card));
}
.refused {
  stroke: var(--bad);
  stroke-width: 2.4;
}
</style>
