<script lang="ts">
/**
 * The root of the full page. It creates the stores, opens the first run, and lays out the header,
 * the stage (the area with the cluster), the panel and the time bar. On small screens, a panel is a
 * sheet over the stage's bottom.
 */
import { type Component, untrack } from 'svelte';
import { FLAT } from '../drawing/geometry';
import { compiledCore } from '../engine/download';
import { errorText } from '../engine/error-text';
import FirstCard from '../features/learn/FirstCard.svelte';
import Highlights from '../features/learn/Highlights.svelte';
import Lesson from '../features/learn/Lesson.svelte';
import Marks from '../features/learn/Marks.svelte';
import { setPage } from '../state/context';
import { redirectReplacedLesson } from '../state/lessons/legacy';
import { isQuestion } from '../state/lessons/lesson';
import { tickWhile } from '../state/session/frames.svelte';
import { isReloaded } from '../state/share/autosave.svelte';
import { trimAddress } from '../state/share/link';
import { liveToken } from '../state/share/recordings';
import { FIRST_SCREEN } from '../state/share/source-scenario';
import PageScale from '../ui/PageScale.svelte';
import { flat, phone, sizeQuery } from '../ui/phone';
import EntryFlights from '../views/EntryFlights.svelte';
import LogsView from '../views/logs/LogsView.svelte';
import Caption from '../views/stage/Caption.svelte';
import Changes from '../views/stage/Changes.svelte';
import FittedStage from '../views/stage/FittedStage.svelte';
import Loading from '../views/stage/Loading.svelte';
import Notice from '../views/stage/Notice.svelte';
import Offers from '../views/stage/Offers.svelte';
import StartFailed from '../views/stage/StartFailed.svelte';
import ViewSwitch from '../views/stage/ViewSwitch.svelte';
import LogStrip from '../views/time/LogStrip.svelte';
import TimeBar from '../views/time/TimeBar.svelte';
import { Address } from './address.svelte';
import { onInput, onKey } from './commands/shortcuts';
import DropAndPaste from './DropAndPaste.svelte';
import Header from './Header.svelte';
import NotSaved from './NotSaved.svelte';
import Panel, { loadPanels } from './Panel.svelte';
import PresentBar from './PresentBar.svelte';
import { Page } from './page.svelte';
import Summary from './Summary.svelte';
import View from './View.svelte';

trimAddress();
redirectReplacedLesson();
const page = setPage(new Page());
const { session, scenarios, panel, views, lessons, tool, recovery, presenting, story } = page;
const { playback, feedback } = session;
page.figure.hasPanel = true;
recovery.follow(() => page.isAboutRecovery);
// The commands are published for the test that takes random actions.
Object.assign(globalThis, {
  flotillaCommands: new Map(
    page.commands.all.map(({ id, run, isDisabled }) => [id, () => isDisabled?.(page) || run(page)]),
  ),
});
const medium = sizeQuery('max-width: 1099px');
const low = sizeQuery('max-height: 719px');
/** Whether lessons and panels lie at the bottom, below the cluster, instead of beside it. */
const sheets = sizeQuery(
  '(max-width: 699px) and (min-height: 500px), (max-width: 999px) and (orientation: portrait)',
);

let startError = $state('');
/** Menus, dialogs and tips, loaded after the first frame. */
let Floating: Component | undefined = $state.raw();

const isLoading = $derived(session.shown.scenario === undefined);
/** A visitor who has done nothing yet sees the first visit again. */
const isFirstVisit = lessons.isFirstVisit && !liveToken(location.hash);
/**
 * Whether the first card still waits for its run. It is shown early, so that the cluster is drawn
 * where it will stay.
 */
let awaitsOffer = $state(isFirstVisit);
const atHome = $derived(panel.shown === 'home');
const isPanelOpen = $derived(panel.shown !== undefined);
const inLesson = $derived(lessons.lesson !== undefined);
const offersLesson = $derived(
  !inLesson && (awaitsOffer || lessons.offered) && !isPanelOpen && !presenting.isOn,
);
/**
 * The parts of the drawing that get a hint on the first visit, one after the other, each for
 * `HINT_TIME` ms.
 */
const HINTS = ['timer', 'entry'] as const;
const HINT_TIME = 7000;
/** The index in `HINTS` of the hint that is shown now, or -1 before the first. */
let hintIndex = $state(-1);
const explained = $derived(
  session.shown.trace || session.shown.isObserved ? undefined : HINTS[hintIndex],
);
$effect(() => {
  if (!lessons.offered || untrack(() => hintIndex) >= 0) return;
  hintIndex = 0;
  const timer = setInterval(() => {
    hintIndex += 1;
    if (hintIndex === HINTS.length) clearInterval(timer);
  }, HINT_TIME);
});
// Close a sheet when a fault is picked: it would take the room of the servers to choose from.
$effect(() => {
  if (!tool.fault || !sheets.current) return;
  // The steps of an action and the task of an exercise stay, because they go on after the fault.
  untrack(() => {
    const hasTask = panel.has('task');
    if (page.walkthroughs.actionWalkthrough) panel.clear();
    else panel.close();
    if (hasTask) panel.openBelow('task');
  });
});
/** Whether the lesson has more to say than fits above a card: a result, a miss or a question. */
const needsSheet = $derived(
  Boolean(lessons.goalResult ?? lessons.missed) ||
    (lessons.goal !== undefined && isQuestion(lessons.goal)),
);
// A card then gives the sheet back to the lesson, once for each goal.
$effect(() => {
  void lessons.goal;
  if (!needsSheet) return;
  untrack(() => {
    if (!sheets.current || panel.shown !== 'card') return;
    page.commandLine.hasFocus = false;
    panel.clear();
  });
});
/** Whether the lesson is shown in brief, because another panel has taken its place. */
const brief = $derived(inLesson && isPanelOpen);
/** The height of the caption, which is above the view on phones, in pixels. */
const CAPTION_HEIGHT = 60;
/** The distance of the caption, and of a notice in its place, from the stage's top. */
const TOP_MARGIN = { caption: 12, toast: 4 };
/** The height that a phone's cluster keeps beside a lesson's caption, and beside a card. */
const CLUSTER_HEIGHT = { withCaption: 260, withCard: 200 };
/** The height that the drawing of the cluster leaves to the band, in pixels. */
const BAND_ALLOWANCE = { above: 76, below: 84, belowOneLine: 48 };
let toastHeight = $state(0);
/** The height of the band, which holds the offers, the caption and its notice. */
let bandHeight = $state(0);
/** The band's room, with its margin. While time runs it only grows, so that no view wobbles. */
let bandRoom = $state(0);
$effect(() => {
  const needed = bandHeight > 0 ? bandHeight + (flat.current ? 4 : TOP_MARGIN.caption) : 0;
  bandRoom = playback.moving
    ? Math.max(
        needed,
        untrack(() => bandRoom),
      )
    : needed;
});
const captionHeight = $derived(Math.max(CAPTION_HEIGHT, bandRoom));
/**
 * Whether the caption needs the visitor's attention: a fault waits for its target, or a problem is
 * shown.
 */
const needsAttention = $derived(tool.fault !== undefined || feedback.problem !== undefined);
/**
 * Whether the view switch has Summary. A narrow window offers that of a simulation only in Find
 * anything.
 */
const offersSummary = $derived(
  !medium.current || session.shown.recording !== undefined || views.shown === 'summary',
);
const isOfWholeRun = $derived(views.shown === 'summary' || views.shown === 'compare');
/** Whether Compare is shown. It is about many runs, and needs the room of the logs. */
const isComparing = $derived(views.shown === 'compare');
const hasSmallSwitch = $derived(isPanelOpen || inLesson || flat.current);
/** The width of the view switch in pixels, which depends on the views that it lists. */
const switchWidth = $derived(
  session.shown.trace ? 224 : (offersSummary ? 456 : 372) + (views.offersCompare ? 88 : 0),
);
/** Whether the view is about one moment. A recording's list is so only once a command is chosen. */
const isAboutMoment = $derived(
  views.shown === 'requests' && session.shown.isReplay && !phone.current
    ? page.incidents.caption !== undefined
    : !isOfWholeRun,
);
const hasCaption = $derived(
  isAboutMoment || needsAttention || feedback.notice !== '' || playback.underway,
);
const isSmall = $derived(phone.current || flat.current);
/** Whether offers are shown. A small screen has no room for them beside a panel. */
const hasOffers = $derived(
  !isLoading && !inLesson && !tool.fault && !presenting.isOn && !(isSmall && isPanelOpen),
);
const isAboutLogs = $derived(
  (panel.shown === 'story' && views.showsServers) ||
    (panel.shown === 'task' && views.showsServers && !flat.current) ||
    (lessons.step?.logs === true && !(isSmall && brief)),
);
const showsTable = $derived(Boolean(session.shown.stage?.table) && !isPanelOpen && !flat.current);
/** Small screens have room for the logs only while a text is about them. */
const showsStrip = $derived(
  views.shown !== 'logs' && (isAboutLogs || (!isComparing && (!isSmall || showsTable))),
);
/**
 * Whether the logs are drawn with their cluster, above or beside the text, as small screens need.
 */
const logsOnStage = $derived(isAboutLogs && isSmall);
/**
 * A story has its own Back and Next, so on a low screen its picture gets the room of the time bar.
 */
const hidesTime = $derived(
  logsOnStage && low.current && story.isShown && story.isTold && !story.generated,
);
/** Below the steps of an action, a low phone has room for the time bar's buttons only. */
const hidesTimeline = $derived(logsOnStage && low.current && phone.current && story.isShown);
let logsHeight = $state(0);
let height = $state(0);
let offerHeight = $state(0);
let lessonHeight = $state(0);
let panelHeight = $state(0);
/** The part of the stage that a sheet may cover. */
const sheetPart = $derived.by(() => {
  if (panel.shown === 'story' && logsOnStage) return views.shown === 'logs' ? 0.36 : 0.44;
  if (logsOnStage && (isPanelOpen || low.current)) return 0.46;
  const spare = brief ? 1 - (lessonHeight + CLUSTER_HEIGHT.withCard) / height : 1;
  return Math.max(0.5, Math.min(0.54, spare));
});
const sheetHeight = $derived(Math.min(Math.round(sheetPart * height), 400));
/** The most height that the cluster gives up. A sheet that is enlarged further covers it. */
const maxCovered = $derived(0.6 * height);
/** The width of the panel's column beside the stage and the logs, in pixels, or 0 without one. */
const columnWidth = $derived.by(() => {
  if (sheets.current || flat.current || atHome || !(isPanelOpen || inLesson)) return 0;
  if (panel.shown === 'edit' && !medium.current) return 612;
  if (panel.shown === 'source' && !medium.current) return 668;
  return panel.isWide ? 432 : 362;
});
const logsRoom = $derived(logsOnStage && showsStrip ? logsHeight : 0);
/** The sheet of a long step takes room from the logs, so that the cluster stays put. */
const logsCovered = $derived(
  sheets.current && story.isShown && logsRoom > 0 ? Math.max(0, panelHeight - sheetHeight) : 0,
);
/** The height that a sheet and the logs above it take from the cluster. */
const sheetRoom = $derived.by(() => {
  const cardHeight = inLesson ? lessonHeight : offerHeight;
  return Math.min(isPanelOpen ? panelHeight - logsCovered : cardHeight, maxCovered) + logsRoom;
});
/** Whether a phone shows the caption above a lesson or the first card, which must leave it room. */
const aboveLesson = $derived.by(() => {
  if (!phone.current || isPanelOpen) return false;
  if (inLesson) return height - sheetRoom - CAPTION_HEIGHT >= CLUSTER_HEIGHT.withCaption;
  return offersLesson && height > 560;
});
const showsCaption = $derived.by(() => {
  const hasRoom = (sheets.current ? sheetRoom : logsRoom) === 0 && !(flat.current && brief);
  return (hasCaption && hasRoom) || aboveLesson || needsAttention;
});
/** Whether a notice stands alone, because there is no room for the caption. */
const hasToast = $derived(feedback.notice !== '' && !showsCaption);
/** How much of each edge of the stage panels, lessons, notices and logs cover, in pixels. */
const covered = $derived.by(() => {
  if (sheets.current) {
    const lessonRoom = brief ? lessonHeight : 0;
    const noticeRoom = hasToast ? TOP_MARGIN.toast + toastHeight : 0;
    const captionRoom = aboveLesson || (phone.current && needsAttention) ? captionHeight : 0;
    return { left: 0, right: 0, top: lessonRoom + noticeRoom + captionRoom, bottom: sheetRoom };
  }

  const left = offersLesson;
  const right = isPanelOpen || inLesson;
  if (flat.current) {
    const bottom = brief ? lessonHeight : logsRoom;
    return { left: left ? 308 : 0, right: right ? 308 : 0, top: 0, bottom };
  }
  return {
    left: left ? 392 : 0,
    right: 0,
    top: brief ? lessonHeight + 16 : 0,
    bottom: 0,
  };
});

const narrow = $derived(phone.current || covered.bottom > 0);
/** The height that the cluster gives up to a band that is higher than its allowance. */
const yielded = $derived.by(() => {
  const excess = (allowance: number) => Math.min(Math.max(0, bandRoom - allowance), height / 2);
  // Above a sheet, `covered` has the band's room.
  if (phone.current) return covered.bottom > 0 ? 0 : excess(BAND_ALLOWANCE.above);
  if (covered.bottom > 0) return excess(0);
  return excess(story.isOpen || height < FLAT ? BAND_ALLOWANCE.belowOneLine : BAND_ALLOWANCE.below);
});

const hasSwitch = $derived(
  !offersLesson &&
    !presenting.isOn &&
    !phone.current &&
    covered.bottom === 0 &&
    !brief &&
    !(flat.current && (isPanelOpen || inLesson)),
);

let hasBegun = $state(false);
tickWhile(() => hasBegun && playback.playing, {
  resume: (now) => playback.resume(now),
  tick(now) {
    if (!page.prompt.holdsTime) playback.tick(now);
  },
});

/** Opens the first run. */
async function start(): Promise<void> {
  const openFirst = isFirstVisit ? lessons.prepareFirst() : undefined;
  const found = await scenarios.find();
  const isReloadedElsewhere = found && isReloaded() && found.basis !== FIRST_SCREEN;
  if (found?.changed || isReloadedElsewhere) awaitsOffer = false;
  const savedRun = awaitsOffer ? undefined : found;

  // The first screen needs no list of scenarios, so the core makes that while the page draws.
  const first = awaitsOffer ? openFirst?.() : undefined;
  await Promise.race([first, session.queue.firstRun]);
  try {
    scenarios.builtIn = await session.queue.whileBusy(() => session.queue.library('scenarios'));
  } catch (error) {
    startError = errorText(error);
    return;
  }

  if (!(await first)) await scenarios.begin(savedRun);
  const lesson = lessons.startPage(savedRun !== undefined);
  awaitsOffer = false;
  hasBegun = true;
  void loadTheRest();
  await lesson;
}

async function loadTheRest(): Promise<void> {
  await new Promise((shown) => requestAnimationFrame(() => setTimeout(shown)));
  Floating = (await import('./Floating.svelte')).default;
  await loadPanels();
  void page.offline.begin();
}

// The network is free once the core is there, and the first click needs a panel. Each failure is
// reported where its result is used.
compiledCore.then(loadPanels).catch(() => undefined);

const address = new Address(page, start);
if (page.editor.wasEditing) void address.arrived.then(() => panel.open('edit'));

/** Takes the focus from a clicked button, so that keys work as shortcuts again. */
function releaseFocus(event: MouseEvent): void {
  // `detail` counts the clicks of a pointer, so it is 0 if a key pressed the button.
  panel.byKey = event.detail === 0;
  const pressed =
    event.target instanceof Element ? event.target.closest('button, [role="button"]') : null;
  const focusable = pressed instanceof HTMLElement || pressed instanceof SVGElement;
  if (event.detail > 0 && focusable && !pressed.closest('[role="dialog"]')) pressed.blur();
}
</script>

<svelte:window
  onkeydowncapture={() => (panel.byKey = true)}
  onkeydown={(event) => onKey(event, page)}
  oninputcapture={onInput}
  onclickcapture={releaseFocus}
/>

{#if presenting.isOn}
  <PresentBar />
{:else}
  <Header loaded={address.arrived} />
{/if}
<main
  aria-label="Cluster"
  aria-busy={startError === '' && (isLoading || page.inputs.isBusy)}
  bind:clientHeight={height}
  class={{ sheets: sheets.current, 'has-column': columnWidth > 0, presents: presenting.isOn }}
  style:--switch="{hasSmallSwitch ? 184 : switchWidth}px"
  style:--column="{columnWidth}px"
  style:--sheet="{sheetHeight}px"
  style:--left="{covered.left}px"
  style:--right="{covered.right}px"
  style:--top="{phone.current && covered.bottom === 0 ? captionHeight : covered.top}px"
  style:--bottom="{covered.bottom}px"
  style:--band="{phone.current ? 0 : bandRoom}px"
  style:--brief="{brief && sheets.current ? lessonHeight : 0}px"
>
  {#if startError !== ''}
    <StartFailed reason={startError} />
  {:else if isLoading}
    <Loading inset={covered} {narrow} isFirstVisit={awaitsOffer} />
  {:else if !atHome}
    {#if views.showsServers}
      {#if views.shown === 'logs'}
        <div class={['view logs', { told: story.isShown }]}><LogsView {hasSwitch} /></div>
      {:else}
        <div class="cluster" style:inset={phone.current ? `${yielded}px 0 0` : `0 0 ${yielded}px`}>
          <FittedStage
            {page}
            fits={logsOnStage || (isSmall && brief) ? 'ring' : undefined}
            inset={covered}
            {narrow}
            explains={explained === 'timer' && !isPanelOpen}
          />
        </div>
        <Changes />
      {/if}
      {#if lessons.picture.marks.length > 0}
        <Marks selectors={lessons.picture.marks} />
      {/if}
    {:else}
      <div class={['view', { whole: isOfWholeRun && !hasCaption && !brief }]}>
        <View />
      </div>
    {/if}
    <div class="band" bind:clientHeight={bandHeight}>
      {#if hasOffers && covered.bottom === 0 && !phone.current}
        <Offers />
      {/if}
      {#if showsCaption}
        <div class="caption"><Caption /></div>
      {/if}
    </div>
    {#if hasToast}
      <div class="toast floats" bind:clientHeight={toastHeight}><Notice /></div>
    {/if}
    {#if hasSwitch}
      <div class="switch">
        <ViewSwitch {offersSummary} small={hasSmallSwitch} />
      </div>
    {/if}
    {#if logsOnStage && showsStrip}
      <div
        class={['strip', { crowded: flat.current && session.shown.nodes.length > 3 }]}
        bind:clientHeight={logsHeight}
      >
        <LogStrip covered={logsCovered} />
      </div>
    {/if}
    {#if inLesson}
      <Lesson
        {brief}
        hasRoom={!medium.current && !flat.current && !presenting.isOn}
        bind:height={lessonHeight}
      />
    {/if}
  {/if}
  {#if offersLesson && startError === ''}
    <FirstCard bind:height={offerHeight} isLoading={awaitsOffer} loaded={address.arrived} />
  {/if}
  {#if isPanelOpen && !isLoading}
    <Panel bind:height={panelHeight} />
  {/if}
</main>
<footer
  class={{ loading: isLoading, empty: hidesTime, low: hidesTimeline }}
  style:--column="{columnWidth}px"
>
  <NotSaved />
  {#if !atHome}
    {#if views.showsServers && session.actions.actOnCluster && session.shown.isReplay}
      {#await import('../features/summary/LiveWrite.svelte') then { default: LiveWrite }}
        <LiveWrite />
      {/await}
    {/if}
    {#if hasOffers && phone.current && !offersLesson}
      <Offers />
    {/if}
    {#if showsStrip && !logsOnStage}
      <div><LogStrip explains={explained === 'entry'} /></div>
    {/if}
    {#if !presenting.isOn && !hidesTime}
      <TimeBar />
    {/if}
  {/if}
</footer>
{#if !isLoading}
  <Summary />
{/if}
{#if lessons.highlights.length > 0}
  <Highlights />
{/if}
{#if story.isOpen}
  <EntryFlights />
{/if}
<DropAndPaste />
<PageScale />
{#if Floating}
  <Floating />
{/if}

<style>
:global(#page) {
  display: grid;
  grid-template: 52px minmax(0, 1fr) auto / minmax(0, 1fr);
  overflow: hidden;
}
main {
  position: relative;
  min-height: 0;
  margin: 0 16px;
  overflow: hidden;
  border-radius: 16px;
  background: var(--stage);
  box-shadow: inset 0 0 0 1px var(--line);
}
/* The panel's column runs from the header down to the time bar. */
main.has-column {
  margin-right: calc(var(--column) + 16px);
}
.has-column > :global(.panel) {
  position: fixed;
  inset: 52px 16px 58px auto;
  width: calc(var(--column) - 12px);
  border: 1px solid var(--line);
  box-shadow: none;
}
.has-column.presents > :global(.panel) {
  top: 40px;
  bottom: 8px;
}
/* A notice stands above the drawing while a sheet leaves no room for the caption. */
.toast {
  position: absolute;
  inset: calc(var(--brief) + 4px) calc(var(--right) + 4px) auto 4px;
  z-index: 4;
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: 8px;
  min-height: 36px;
  padding: 4px 4px 4px 12px;
  pointer-events: none;
}
.cluster {
  position: absolute;
}
/* Every view ends where the band begins, so nothing in it can cover the view. */
.band {
  position: absolute;
  inset: auto calc(var(--right) + 16px) calc(var(--bottom) + 12px) calc(var(--left) + 16px);
  z-index: 1;
  display: flex;
  flex-wrap: wrap;
  align-items: end;
  column-gap: 16px;
  pointer-events: none;
  transition:
    left 240ms ease-in-out,
    right 240ms ease-in-out;
}
.caption {
  display: flex;
  flex: 1 1 340px;
  flex-wrap: wrap;
  align-items: center;
  justify-content: center;
  gap: 2px 14px;
  min-width: 0;
}
.caption:has(:global(*)) {
  min-height: 32px;
}
:is(.toast, .band) :global(:is(button, a, select)),
.band :global(:is(p, [role="alert"])) {
  pointer-events: auto;
}
.strip {
  position: absolute;
  inset: calc(100% - var(--bottom)) var(--right) auto 0;
  padding: 2px 8px 0;
}
.crowded > :global(*) {
  zoom: 0.8;
}
.switch {
  position: absolute;
  top: 16px;
  right: calc(var(--right) + 16px);
  z-index: 2;
}
.view {
  position: absolute;
  inset: var(--top) var(--right) max(64px, var(--bottom) + var(--band)) var(--left);
  display: flex;
  flex-direction: column;
}
.view.whole {
  top: 0;
  bottom: calc(var(--bottom) + var(--band));
}
/* During steps, the caption is mostly empty. The legend has its place, and gives way to it. */
.view.logs.told {
  bottom: calc(var(--bottom) + max(0px, var(--band) - 28px));
}
footer {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 6px;
  padding: 6px 16px 8px;
}
footer > :global(div) {
  margin-right: var(--column);
}
footer.low {
  padding-block: 4px;
}
footer.low :global(:is(.timeline, .clock)) {
  display: none;
}
footer.empty {
  padding-block: 0 8px;
}
/* The footer takes its room from the start, so that the stage keeps its size. */
footer.loading {
  visibility: hidden;
}
@media (max-width: 699px) {
  main {
    margin: 0 8px;
  }
  .band {
    inset: calc(var(--brief) + 12px) 16px auto;
  }
  .caption {
    row-gap: 0;
    justify-content: start;
  }
  .view {
    bottom: var(--bottom);
  }
  footer {
    padding: 8px 16px 12px;
  }
}
@media (max-height: 499px) {
  :global(#page) {
    grid-template-rows: 46px minmax(0, 1fr) auto;
  }
  main {
    margin: 0 8px;
  }
  .band {
    inset: auto calc(var(--right) + 8px) calc(var(--bottom) + 4px) calc(var(--left) + 8px);
  }
  .caption {
    justify-content: center;
  }
  .view {
    bottom: max(44px, var(--bottom) + var(--band));
  }
  .switch {
    top: 8px;
    right: calc(var(--right) + 8px);
  }
  footer {
    padding: 2px 16px;
  }
}
@media (min-width: 700px), (max-height: 499px) {
  main:has(.caption > :global(*), :global(.offer)) .told :global([data-legend]) {
    visibility: hidden;
  }
}
</style>
