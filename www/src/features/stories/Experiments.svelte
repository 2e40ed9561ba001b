<script lang="ts">
/** The buttons at the last step that start the next experiment. The core chooses them. */
import type { NextExperiment } from '../../engine/core';
import { getPage } from '../../state/context';
import type { Move } from '../../state/session/actions.svelte';

const { session, story, telling, ownWrites } = getPage();

interface Plan {
  name: string;
  moves: Move[];
}

/** The time for a snapshot to be stored, and for earlier appends to arrive, in microseconds. */
const SNAPSHOT_TIME = 100_000;

const down = $derived(session.shown.nodes.find(({ status }) => status === 'down'));
let isStarting = $state(false);

function planOf(experiment: NextExperiment): Plan {
  if (experiment.is === 'heal') return { name: 'Heal the network', moves: [{ do: 'heal' }] };
  if (experiment.is === 'write') return { name: 'Send a write', moves: [ownWrites.next] };

  const node = experiment.server;
  const crash: Move = { do: 'crash', node };
  const restart: Move = { do: 'restart', node };
  switch (experiment.is) {
    case 'crashLeader':
      return { name: down ? `Crash n${node} too` : 'Crash the leader', moves: [crash] };
    case 'restart':
      return { name: `Restart n${node}`, moves: [restart] };
    case 'restartAfterSnapshot':
      return {
        name: `Take a snapshot, then restart n${node}`,
        moves: [
          { do: 'take_snapshot', node: experiment.leader },
          { pause: SNAPSHOT_TIME },
          restart,
        ],
      };
    case 'foreignSnapshot':
      return {
        name: `Give n${node} another cluster's snapshot`,
        moves: [crash, { do: 'add_foreign_snapshot', node }, restart],
      };
    case 'resume':
      return { name: `Resume n${node}`, moves: [{ do: 'resume', node }] };
    case 'resumeDisk':
      return { name: `Resume n${node}'s disk`, moves: [{ do: 'resume_disk', node }] };
  }
}

/** Carries out an experiment, and goes to the step of its first action. */
async function start({ moves }: Plan): Promise<void> {
  if (isStarting) return;
  isStarting = true;
  const began = session.shown.time;
  if (await session.actions.actAndExplain(...moves))
    await story.show(story.steps.findIndex(({ time }) => time != null && time >= began));
  isStarting = false;
}
</script>

<div role="group" aria-label="Try next">
  <p class="soft" aria-hidden="true">Try next</p>
  {#each telling.experiments.map(planOf) as plan, place (place)}
    <button
      class={place === 0 ? 'solid' : 'quiet'}
      onclick={() => session.queue.whileBusy(() => start(plan))}
    >
      {plan.name}
    </button>
  {/each}
</div>

<style>
div {
  display: flex;
  flex-wrap: wrap;
  gap: 6px;
  padding: 6px 20px 10px;
}
p,
button {
  flex: 1 1 100%;
}
button {
  justify-content: center;
  padding-inline: 8px;
  font-size: 14px;
}
/* A small sheet has the buttons side by side. */
@media (max-width: 699px), (max-height: 499px) {
  div {
    flex-wrap: nowrap;
    padding-block: 4px 6px;
  }
  p {
    display: none;
  }
  button {
    flex-basis: auto;
    height: auto;
    min-height: var(--target);
    font-size: 13px;
    line-height: 1.2;
    white-space: normal;
  }
}
</style>
