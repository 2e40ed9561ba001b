<script lang="ts" module>
/**
 * The progress and the result of a failure search, in the panels Find a failure and Injected bugs.
 */

/** The playground's names for the core's kinds of faults. */
export const FAULT_NAMES: Record<string, string> = {
  calm: 'No faults',
  'flaky-network': 'Network',
  'storage-trouble': 'Disks and crashes',
  'clock-trouble': 'Clocks and pauses',
  storm: 'Network, disks and clocks',
  'disks-beyond': 'Total disk loss',
  'clocks-beyond': 'Clocks too far off',
  upgrade: 'An upgrade',
  shipped: 'Redis clients, with faults',
  'shipped-calm': 'Redis clients, without faults',
  minority: 'A faulty minority',
  'slow-links': 'Slow links',
  throttled: 'Throttled servers',
  orders: 'Changes of members',
  safeguards: 'Expired keys and an altered cache',
  overload: 'Too many writers',
  'half-broken': 'Half-broken servers',
  'mixed-settings': 'Servers with different settings',
  swarm: 'Any faults, settings and clients',
  'one-bad-disk': 'One old or damaged disk',
};
</script>

<script lang="ts">
import { formatCount } from '../../drawing/format';
import { getPage } from '../../state/context';

let { coverage, onopen }: { coverage: readonly string[]; onopen: () => void } = $props();
const { search } = getPage();

const nameOf = (mode: string): string => FAULT_NAMES[mode] ?? mode;
const { format } = new Intl.NumberFormat('en');
const round = (value: number): string =>
  format(value >= 100 ? Math.round(value) : Number(value.toPrecision(2)));
const rate = (count: number): string => round(count / Math.max(search.seconds, 0.001));

function simulatedText(us: number): string {
  const seconds = us / 1e6;
  if (seconds < 120) return `${Math.round(seconds)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return `${round(seconds / 3600)} h`;
}
const covered = $derived(
  coverage
    .map((name, index) => ({ name, count: search.tally.coverage[index] ?? 0 }))
    .sort((a, b) => b.count - a.count),
);
const unseen = $derived(covered.filter((situation) => situation.count === 0).length);
/**
 * Whether the run was prepared for an injected bug instead of found by a search. It then has no
 * kind of faults.
 */
const isPrepared: boolean = $derived(search.found?.mode === '');
const statusText = $derived.by(() => {
  const { phase, tally, found } = search;
  const runs = formatCount(tally.runs, 'run');
  if (phase === 'hunting') return `No failure in ${runs} yet`;
  if (phase === 'stopped') return `Stopped: no failure in ${runs}`;
  if (phase === 'failed') return 'The search stopped';
  if (phase === 'shrinking' && search.bug !== undefined && !search.shrinking)
    return `${found?.check} fails. Continuing the run to see the harm`;
  if (phase === 'shrinking') return `${found?.check} fails. Shrinking the run`;
  return `${found?.check} fails`;
});
</script>

{#if search.phase !== 'idle'}
  <div class="search" data-phase={search.phase}>
    <p role="status" class={{ bad: search.found !== undefined || search.phase === 'failed' }}>
      <strong>{statusText}</strong>
    </p>
    {#if search.phase === 'failed'}
      <p class="bad">{search.error}</p>
      <p class="soft">
        It happened near seed {search.tally.seed}, with faults: {nameOf(search.tally.mode)}.
      </p>
    {/if}
    {#if search.busy}
      <progress aria-label="Searching"></progress>
    {/if}
    {#if search.found}
      {#if search.note !== ''}
        <p>{search.note}</p>
      {/if}
      {#if !isPrepared}
        <p class="what">{search.found.description}</p>
        <p class="soft">
          {nameOf(search.found.mode)}, seed {search.found.seed}.
          {#if search.shrunk?.found.size.actions === 0}
            It fails without any action.
          {:else if search.shrunk}
            Shrunk from {formatCount(search.shrunk.before.actions, 'action')} to
            {search.shrunk.found.size.actions}.
            {search.shrunk.minimal ? 'Each one is needed.' : 'Maybe not each one is needed.'}
          {:else if search.shrinking}
            {formatCount(search.shrinking.size.actions, 'action')} left after
            {formatCount(search.shrinking.runs, 'run')}.
          {/if}
        </p>
      {/if}
      {#if search.phase === 'found'}
        <p><button class="quiet" onclick={onopen}>Show the failure</button></p>
      {/if}
    {/if}
    {#if !isPrepared}
      <dl>
        <div>
          <dt>Runs</dt>
          <dd data-runs={search.tally.runs}>{format(search.tally.runs)}</dd>
        </div>
        <div>
          <dt>Runs per second</dt>
          <dd>{rate(search.tally.runs)}</dd>
        </div>
        <div>
          <dt>Simulated</dt>
          <dd>{simulatedText(search.tally.simulated)}</dd>
        </div>
        <div>
          <dt>Simulated seconds per second</dt>
          <dd>{rate(search.tally.simulated / 1e6)}</dd>
        </div>
        <div>
          <dt>Workers</dt>
          <dd>{search.workerCount}</dd>
        </div>
        <div>
          <dt>Latest run</dt>
          <dd>{nameOf(search.tally.mode)}, seed {search.tally.seed}</dd>
        </div>
      </dl>
    {/if}
    {#if search.tally.runs > 0}
      <details>
        <summary>Situations covered{unseen > 0 ? ` (${unseen} missing)` : ''}</summary>
        <table>
          <tbody>
            {#each covered as situation (situation.name)}
              <tr class={{ soft: situation.count === 0 }}>
                <td>{situation.name}</td>
                <td class="many">{format(situation.count)}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </details>
    {/if}
  </div>
{/if}

<style>
.search {
  display: grid;
  gap: 10px;
  width: 100%;
}
progress {
  width: 100%;
  height: 4px;
  accent-color: var(--ink);
}
dl div {
  display: flex;
  gap: 12px;
  justify-content: space-between;
  padding: 3px 0;
  font-size: 14px;
}
dt {
  color: var(--soft);
}
.many {
  text-align: right;
}
summary {
  cursor: pointer;
}
</style>
