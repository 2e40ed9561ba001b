<script lang="ts">
import { formatCount, formatTime } from '../../drawing/format';
import type { BranchComparison, ServerState, SideView } from '../../engine/core';
/** Two branches side by side, in the panel Branches: where they split, why, and what came of it. */
import { getPage } from '../../state/context';

let { comparison }: { comparison: BranchComparison } = $props();
const { session, compare } = getPage();
const { ours, theirs } = $derived(comparison);
const split = $derived(comparison.branchedAt ?? undefined);

const ROLES: Record<ServerState['role'], string> = {
  follower: 'follower',
  preCandidate: 'pre-candidate',
  candidate: 'candidate',
  leader: 'leader',
};
const ROWS: readonly { name: string; of: (server: ServerState) => string }[] = [
  {
    name: 'role',
    of: ({ status, role }) => {
      if (status === 'up') return ROLES[role];
      return status === 'down' ? 'down' : 'stopped by an error';
    },
  },
  { name: 'term', of: (server) => `${server.term}` },
  { name: 'last entry', of: (server) => `${server.last}` },
  { name: 'committed', of: (server) => `${server.commit}` },
  { name: 'applied', of: (server) => `${server.applied}` },
];
/** The values that differ. If a server is down on either branch, only its role is compared. */
const rows = $derived(
  comparison.servers.flatMap((server) => {
    const areBothUp = server.ours.status === 'up' && server.theirs.status === 'up';
    return (areBothUp ? ROWS : ROWS.slice(0, 1))
      .map(({ name, of }) => ({
        name: `n${server.id} ${name}`,
        ours: of(server.ours),
        theirs: of(server.theirs),
      }))
      .filter((row) => row.ours !== row.theirs);
  }),
);
const sides = $derived([
  { side: ours, current: true },
  { side: theirs, current: false },
]);
const failed = ({ violations }: SideView): string =>
  violations.length === 0 ? 'All checks pass' : `${formatCount(violations.length, 'check')} failed`;
</script>

<section aria-label="Comparison">
  <h2>"{ours.name}" and "{theirs.name}"</h2>
  {#if session.branches.compared && !session.shown.exercise && !session.shown.recording}
    {const { id, settings } = $derived(session.branches.compared)}
    {#if settings.length > 0}
      <p>
        With other settings, an action keeps its time and its server, and may hit another role. A
        comparison of many runs keeps its meaning.
      </p>
    {/if}
    <p>
      <button class="solid" onclick={() => compare.openBranch(id)}>Compare 20 seeds each</button>
    </p>
  {/if}
  {#if split === undefined}
    <p>Both branches are equal.</p>
  {:else}
    <p data-parted={split}>
      They split at {formatTime(split)}.
      <button class="link" onclick={() => void session.playback.seek(split - 1)}>Go there</button>
    </p>
    {#each sides as { side, current } (current)}
      <div data-side={current ? 'ours' : 'theirs'}>
        <h3>Only in "{side.name}"</h3>
        {#each side.actions as { time, sentence }}
          <p>
            <span class="soft num">{formatTime(time)}</span>
            {sentence}
          </p>
        {:else}
          <p class="soft">Nothing else was done.</p>
        {/each}
        <p
          class={['small', { bad: side.violations.length > 0, soft: side.violations.length === 0 }]}
        >
          {failed(side)}
        </p>
      </div>
    {/each}
    {#if rows.length > 0}
      <table aria-label="Different values">
        <thead>
          <tr>
            <th scope="col">At {formatTime(comparison.at)}</th>
            <th scope="col">{ours.name}</th>
            <th scope="col">{theirs.name}</th>
          </tr>
        </thead>
        <tbody>
          {#each rows as row (row.name)}
            <tr>
              <th scope="row">{row.name}</th>
              <td>{row.ours}</td>
              <td>{row.theirs}</td>
            </tr>
          {/each}
        </tbody>
      </table>
    {:else}
      <p>At {formatTime(comparison.at)}, all servers are equal in both.</p>
    {/if}
    {#each sides as { side, current } (current)}
      <details>
        <summary>Different events in "{side.name}"</summary>
        <ol>
          {#each side.events as event (event.id)}
            <li>
              {#if current}
                <button
                  class="link num"
                  onclick={() => void session.playback.seek(event.time, event.step)}
                >
                  {formatTime(event.time)}
                </button>
              {:else}
                <span class="soft num">{formatTime(event.time)}</span>
              {/if}
              {event.caption}
            </li>
          {:else}
            <li class="soft">None</li>
          {/each}
        </ol>
      </details>
    {/each}
  {/if}
</section>

<style>
section {
  display: grid;
  gap: 14px;
}
summary {
  cursor: pointer;
}
li {
  padding: 4px 0;
  font-size: 14px;
}
</style>
