<script lang="ts">
import type { Waits } from '../core/core';
import { formatDuration } from '../drawing/words';

/** The longest wait of the real cluster and of each simulated run, on one scale. */
let { real, recorded, changed }: { real: Waits; recorded: Waits[]; changed: Waits[] } = $props();

const rows = $derived(
  [
    { name: 'Real', runs: [real] },
    { name: 'Simulated as recorded', runs: recorded },
    { name: 'With your settings', runs: changed },
  ].filter(({ runs }) => runs.length > 0),
);
const most = $derived(
  Math.max(1, ...[real, ...recorded, ...changed].map(({ longest }) => longest)),
);
const place = (wait: number): string => `${2 + (96 * wait) / most}%`;

function range(
  runs: readonly Waits[],
  of: keyof Waits,
  text: (value: number) => string = String,
): string {
  const values = runs.map((run) => run[of]);
  return [...new Set([Math.min(...values), Math.max(...values)].map(text))].join(' to ');
}

const reveal = (all: HTMLElement): void => {
  void [recorded.length, changed.length];
  all.scrollIntoView({ block: 'nearest' });
};
</script>

<div {@attach reveal}>
  <h3>Longest wait</h3>
  <ul>
    {#each rows as { name, runs }, row (name)}
      <li>
        <p class="row">
          <span class="grow">{name}</span>
          <b class="num">{range(runs, 'longest', formatDuration)}</b>
        </p>
        <svg height="14" aria-hidden="true">
          <line x1="0" x2="100%" y1="7" y2="7" />
          <line class="real" x1={place(real.longest)} x2={place(real.longest)} y2="14" />
          {#each runs as { longest }, seed (seed)}
            <circle class:real={row === 0} cx={place(longest)} cy="7" r="5" />
          {/each}
        </svg>
        <p class="soft small">
          Commands that waited: {range(runs, 'waited')}. Elections: {range(runs, 'elections')}.
        </p>
      </li>
    {/each}
  </ul>
</div>

<style>
li {
  margin-top: 8px;
  font-size: 14px;
}
svg {
  display: block;
  width: 100%;
}
line {
  stroke: var(--wire);
}
circle {
  fill: var(--ink);
  stroke: var(--card);
}
.real {
  fill: var(--warn);
  stroke: var(--warn);
}
</style>
