<script lang="ts">
/**
 * Home, which covers the stage with the course in eight chapters, and the tools. The run pauses
 * while it is open.
 */
import { onMount } from 'svelte';
import { type Item, newClusterMenu } from '../../state/commands/menus';
import { getPage, type Page } from '../../state/context';
import { COURSE, countDone } from '../../state/course/course';
import { nextNamedSubject, openSubject } from '../../state/course/subjects';
import { TOPICS } from '../../state/course/topics';
import { continueWork } from '../../state/in-progress';
import { openExample } from '../../state/share/recordings';
import { MANUAL } from '../../ui/external-links';
import { phone } from '../../ui/phone';
import ApplicationRow from './ApplicationRow.svelte';
import RecentRuns from './RecentRuns.svelte';
import ReturnList from './ReturnList.svelte';
import TopicCard from './TopicCard.svelte';

const page = getPage();
const { scenarios, panel, session } = page;

const next = $derived(nextNamedSubject(page));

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
  // A new run opens in its usual view, whichever view the last one had.
  if (session.shown.opened !== opened && !session.shown.recording) page.views.showUsual();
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

const inProgress = $derived(
  page.work.list.map((work) => ({ ...work, open: () => leaveFor(() => continueWork(page, work)) })),
);

const moreTools: readonly Item[] = ['start-from-logs', 'make-exercise'].map((id) => {
  const { name, icon, tip, run } = page.commands.get(id);
  return { name, icon, tip, run: () => leaveFor(run) };
});

/** A trace or an observed recording has no settings to vary, so a new cluster replaces it. */
async function compareVariants(): Promise<void> {
  if (session.shown.trace || session.shown.isObserved) await page.openNewCluster(3);
  await page.compare.open();
}

function tourButton(): string {
  if (hasTour) return 'Restart the tour';
  return page.tour.wasFinished ? 'Take the tour again' : 'Start the tour';
}
</script>

<div class="home">
  <header>
    <h2>Raft in eight chapters</h2>
    <span class="soft" data-course-progress>{countDone(page, COURSE)} of {COURSE.length} done</span>
    <a class="soft" href={MANUAL}>The manual</a>
    <!-- On a phone, the page's header has no room for this button. -->
    {#if phone.current}
      <button class="link soft" onclick={() => (page.finding = true)}>Find anything</button>
    {/if}
  </header>
  <div class="buttons">
    {#if next}
      <button class="solid" data-next-subject onclick={() => openSubject(page, next)}>
        Next: {next.name}
      </button>
    {/if}
    <button class={next ? 'quiet' : 'solid'} data-tip={page.title} onclick={panel.clear}>
      Continue your run
    </button>
    {#if hasTour}
      <button class="quiet" onclick={() => leaveFor(() => page.continueTour())}>
        Continue the tour
      </button>
    {/if}
    <button class="quiet" onclick={() => leaveFor(() => page.startTour())}>{tourButton()}</button>
  </div>
  <ReturnList label="In progress" noun="items" entries={inProgress} />

  <div class="topics">
    {#each TOPICS as topic, place (topic.name)}
      <TopicCard {topic} number={place + 1} {next} />
    {/each}
  </div>

  <ApplicationRow />
  <div class="buttons tools" role="group" aria-labelledby="own-tools">
    <h3 id="own-tools">On your own</h3>
    <button
      class="quiet"
      aria-haspopup="menu"
      onclick={(event) => page.toggleMenu(event.currentTarget, 'New cluster', newClusterMenu(page))}
    >
      A new cluster
    </button>
    <button class="quiet" onclick={() => leaveFor(() => page.openOnSimulation('rule'))}>
      Write a rule
    </button>
    <button class="quiet" onclick={() => leaveFor(compareVariants)}>Compare two variants</button>
    <button class="quiet" onclick={() => page.openOnSimulation('failure')}>Find a failure</button>
    <button class="quiet" onclick={() => scenarios.openExampleTrace()}>Test your own Raft</button>
    <button class="quiet" onclick={() => openExample(session)}>A real incident</button>
    <button class="quiet" onclick={() => scenarios.chooseFile()}>Open a file</button>
    <button
      class="quiet"
      aria-haspopup="menu"
      onclick={(event) => page.toggleMenu(event.currentTarget, 'More tools', moreTools)}
    >
      More
    </button>
  </div>
  <RecentRuns />
</div>

<style>
.home {
  display: grid;
  flex: 1;
  grid-template-columns: minmax(0, 1fr);
  align-content: start;
  gap: 12px;
  min-height: 0;
  scroll-padding: 20px;
  padding: 16px max(16px, calc(50% - 600px));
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
  font-size: clamp(24px, 4cqw, 30px);
  letter-spacing: -0.025em;
}
header {
  column-gap: 16px;
}
h3 {
  margin-right: 8px;
  font-size: 15px;
  font-weight: 600;
}
a {
  text-decoration-color: var(--wire);
}
button {
  height: max(var(--target), 36px);
  padding-inline: 16px;
}
.tools button {
  padding-inline: 14px;
}
.topics {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(250px, 1fr));
  gap: 12px;
  margin-block: 2px;
}
/* A small laptop has room for the chapters and both rows below them. */
@media (min-width: 700px) and (max-height: 739px) {
  .home {
    gap: 8px;
    padding-block: 10px;
  }
}
</style>
