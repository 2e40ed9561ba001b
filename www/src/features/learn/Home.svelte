<script lang="ts">
/**
 * Home, which covers the stage with all stories, lessons and exercises by topic. The run pauses
 * while it is open.
 */
import { onMount } from 'svelte';
import { newClusterMenu } from '../../state/commands/menus';
import { getPage, type Page } from '../../state/context';
import { openExample } from '../../state/share/recordings';
import { MANUAL } from '../../ui/external-links';
import { phone } from '../../ui/phone';
import ExerciseCards from './ExerciseCards.svelte';
import RecentRuns from './RecentRuns.svelte';
import TopicCard from './TopicCard.svelte';
import { TOPICS } from './topics';

const page = getPage();
const { scenarios, panel, session } = page;

const fromLogs = page.commands.get('start-from-logs');
let showsExercises = $state(false);
let hasSavedTour = $state(false);
void page.tour.findSaved().then((saved) => {
  hasSavedTour = saved !== undefined;
});
const hasTour = $derived(page.tour.canResume || hasSavedTour);

// These three keep their values from when Home opened. Another run or a new problem closes it.
const { opened } = session.shown;
const { playing } = session.playback;
const { problem } = session.feedback;
onMount(() => {
  if (playing) session.playback.togglePlay();
  return () => {
    if (playing && session.shown.opened === opened) session.playback.togglePlay();
  };
});
$effect(() => {
  // A new run opens in the view Cluster, whichever view the last one had.
  if (session.shown.opened !== opened && !session.shown.recording) page.views.show('cluster');
  if (
    session.shown.opened !== opened ||
    (session.feedback.problem && session.feedback.problem !== problem)
  )
    panel.close();
});

/** Closes Home first, which would otherwise close the new panel when its run opens. */
function leaveFor(open: (page: Page) => unknown): void {
  panel.close();
  void open(page);
}
</script>

<div class="home">
  <header>
    <h2>What do you want to see?</h2>
    <a class="soft" href={MANUAL}>The manual</a>
    <!-- On a phone, the page's header has no room for this button. -->
    {#if phone.current}
      <button class="link soft" onclick={() => (page.finding = true)}>Find anything</button>
    {/if}
  </header>
  <div class="buttons">
    <button class="solid" data-tip={page.title} onclick={panel.clear}>Continue your run</button>
    {#if hasTour}
      <button class="quiet" onclick={() => leaveFor(() => page.continueTour())}>
        Continue the tour
      </button>
    {/if}
    <button class="quiet" onclick={() => leaveFor(() => page.startTour())}>
      {hasTour ? 'Restart the tour' : 'Start the tour'}
    </button>
    <button
      class="quiet"
      aria-haspopup="menu"
      onclick={(event) => page.toggleMenu(event.currentTarget, 'New cluster', newClusterMenu(page))}
    >
      A new cluster
    </button>
    <button class="quiet" data-tip={fromLogs.tip} onclick={() => leaveFor(fromLogs.run)}>
      {fromLogs.name}
    </button>
    <button class="quiet" onclick={() => scenarios.chooseFile()}>Open a file</button>
  </div>
  <RecentRuns />

  <div class="topics">
    {#each TOPICS as topic (topic.name)}
      <TopicCard {topic} />
    {/each}
  </div>

  <div class="buttons">
    <button
      class="quiet"
      aria-expanded={showsExercises}
      onclick={() => (showsExercises = !showsExercises)}
    >
      Exercises
    </button>
    <button class="quiet" onclick={() => leaveFor(() => page.openOnSimulation('rule'))}>
      Write a rule
    </button>
    <button class="quiet" onclick={() => scenarios.openExampleTrace()}>Test your own Raft</button>
    <button class="quiet" onclick={() => page.openOnSimulation('failure')}>Find a failure</button>
    <button class="quiet" onclick={() => openExample(session)}>A real incident</button>
  </div>
  {#if showsExercises}
    <div {@attach (list) => list.scrollIntoView({ block: 'nearest' })}><ExerciseCards /></div>
  {/if}
</div>

<style>
.home {
  display: grid;
  flex: 1;
  grid-template-columns: minmax(0, 1fr);
  align-content: start;
  gap: 18px;
  min-height: 0;
  scroll-padding: 20px;
  padding: 28px max(16px, calc(50% - 584px));
  overflow: auto;
  overscroll-behavior: contain;
}
header,
.buttons {
  display: flex;
  flex-wrap: wrap;
  align-items: baseline;
  gap: 8px;
}
h2 {
  flex: auto;
  font-size: clamp(24px, 4vw, 34px);
  letter-spacing: -0.025em;
}
a {
  text-decoration-color: var(--wire);
}
button {
  height: max(var(--target), 36px);
  padding-inline: 16px;
}
.topics {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(250px, 1fr));
  gap: 16px;
  margin-block: 6px;
}
</style>
