<script lang="ts">
/**
 * The panel with the steps of a story, of an incident or of what follows an action, and the buttons
 * that lead on.
 */
import { getPage } from '../../state/context';
import { findSubject } from '../../state/course/course';
import { LEARNED } from '../../state/course/words';
import { TURNS } from '../../state/lessons/catalogue';
import { copy } from '../../state/share/files';
import { stepsReport } from '../../state/share/reports';
import { STORY } from '../../state/walkthrough/transition';
import { flat, phone, sizeQuery } from '../../ui/phone';
import CopyMarkdown from '../../views/CopyMarkdown.svelte';
import Ending from '../../views/Ending.svelte';
import PanelEvidence from '../../views/PanelEvidence.svelte';
import Prompt from '../../views/prompt/Prompt.svelte';
import ShowRule from '../../views/ShowRule.svelte';
import Steps from '../../views/Steps.svelte';
import AfterCommand from './AfterCommand.svelte';
import Experiments from './Experiments.svelte';
import RecoveryTable from './RecoveryTable.svelte';
import StepText from './StepText.svelte';

const page = getPage();
const { story, walkthroughs, recovery, session, scenarios, lessons, panel, views } = page;
/**
 * Which run is shown: the story as written (`told`), its "What if", or one that the visitor has
 * `changed`.
 */
const run = $derived(story.view?.run);
const whatIf = $derived(story.isOver && run === 'told' ? story.view?.whatIf : undefined);
/** Whether the visitor's change has prevented the current step. The way back then stands out. */
const isPrevented = $derived(story.neverComes && run === 'changed');

/** The story's subject, if Home lists it. */
const subject = $derived(
  story.generated ? undefined : findSubject('scenario', scenarios.sourceScenario),
);
const builtInId = $derived(subject?.id);
const isActionWalkthrough = $derived(story.generated?.of === 'actions');
const isWalkthroughOver = $derived(isActionWalkthrough && story.isOver && !story.isPreparing);
/** The way back, if these steps are a recovery to which a story or a lesson has linked. */
const returnToGuide = $derived(story.generated?.returnToGuide);
/** Whether steps in free play have ended, so that the visitor may try something else. */
const isOwnEnding = $derived(isWalkthroughOver && !returnToGuide && walkthroughs.task === 'free');
const isStoryOver = $derived(subject !== undefined && run !== undefined && story.isOver && !whatIf);
/** What the story has shown. Beside a "What if" with a bug, it describes the other run. */
const learned = $derived.by(() => {
  const text = LEARNED[builtInId ?? ''];
  const hasBug = run === 'whatIf' && session.shown.scenario?.mutants.length;
  return text && hasBug
    ? `As the first run has shown, ${text.charAt(0).toLowerCase()}${text.slice(1)}`
    : text;
});
/** The short lesson "Your turn" that is offered at the story's end. */
const turn = $derived(
  story.isOver && !whatIf ? TURNS.find(({ id }) => id === builtInId) : undefined,
);
/** Small screens have one row for all buttons. */
const isSmall = $derived(phone.current || flat.current);
/** Whether the header offers the steps as Markdown. The panel Share always does. */
const offersCopy = $derived(
  story.isOver && !isSmall && !walkthroughs.isOnTour && !page.presenting.isOn,
);
/** A window without room for both a card of evidence and the ending. Why? still has the card. */
const short = sizeQuery('max-height: 859px');
/** A recovery from a snapshot can be shown with or without the bug of trusting it unchecked. */
const offersSnapshotWhatIf = $derived(recovery.view?.trusted != null && !walkthroughs.isOnTour);
/** A small screen's row of buttons has room for either such an offer or "Resume run". */
const hasWideOffer = $derived(
  offersSnapshotWhatIf || (story.written?.run === 'changed' && !returnToGuide),
);

const repeatCommand = $derived(session.shown.trace?.failure?.repeat);

/** Copies a command, and shows it in the notice because it comes from an untrusted file. */
async function copyCommand(command: string): Promise<void> {
  session.feedback.notice = `${(await copy(command)) ? 'Copied' : 'Run'}: ${command}`;
}

async function returnToStory(): Promise<void> {
  await walkthroughs.open(STORY);
  await story.returnToStory();
}

function done(): void {
  if (story.generated?.of === 'incident') views.show('summary');
  panel.close();
}
</script>

{#snippet copySteps()}
  <CopyMarkdown report={() => stepsReport(page)} isIcon />
{/snippet}

<Steps
  beside={offersCopy ? copySteps : undefined}
  title={story.generated?.title ??
    session.shown.trace?.failure?.title ??
    session.shown.scenario?.name ??
    ''}
  label={isActionWalkthrough ? 'Steps after the action' : 'Steps of the story'}
  list={story}
  isQuestion={walkthroughs.isOnTour}
>
  {#snippet step(place: number)}
    {#if place === story.at}
      {#if recovery.phase?.table.length}
        <RecoveryTable table={recovery.phase.table} />
      {/if}
      <StepText isBrief={isSmall} />
      {#if story.showsText && story.current}
        {const { event, evidence } = $derived(story.current)}
        {#each page.keys.undrawn as line (line)}
          <p class="soft" translate="no" data-undrawn-key>{line}</p>
        {/each}
        <!-- A recovery's table already shows what its card would compare. -->
        {#if evidence && !recovery.phase?.table.length && !(isStoryOver && short.current)}
          <PanelEvidence {evidence} />
        {/if}
        {#if event && !session.shown.isObserved}
          <div class="reasons">
            {#if story.isReached}
              <button
                class="link"
                data-tip="What led to this (W)"
                onclick={() => page.why(event.id)}
              >
                Why?
              </button>
              <ShowRule
                event={recovery.view ? undefined : event}
                decision={recovery.decision}
                look="link"
              />
            {/if}
          </div>
        {/if}
      {/if}
      {#if isOwnEnding && walkthroughs.view?.crashed}
        <button class="link what-if" onclick={() => page.crashMoments.open()}>
          What if n{walkthroughs.view.crashed} had crashed earlier, or later?
        </button>
      {/if}
      {#if isWalkthroughOver && walkthroughs.canContinue}
        <button class="link" onclick={() => walkthroughs.lookFurther()}>Look further ahead</button>
      {/if}
      {#if isWalkthroughOver && walkthroughs.needsRescue}
        <p>
          If their data is gone for good,
          <a href="docs/operate/backup.html#rescue" target="_blank" rel="noopener">a rescue</a>
          can make a new cluster from one remaining disk.
        </p>
      {/if}
    {/if}
  {/snippet}
  {#snippet below()}
    {#if isOwnEnding && (walkthroughs.view?.retry || walkthroughs.view?.pitfall)}
      <AfterCommand />
    {:else if isWalkthroughOver && !returnToGuide && page.tour.hasButtons}
      <Experiments />
    {:else if isStoryOver}
      <Ending {subject} {learned} onexplore={done} />
    {/if}
  {/snippet}
  {#snippet offer()}
    {#if offersSnapshotWhatIf}
      <button class="link wide" onclick={() => recovery.switchTrust()}>
        What if it {recovery.view?.trusted ? 'checked' : 'trusted'} the snapshot?
      </button>
    {:else if returnToGuide}
      <!-- The way back is beside Next. -->
    {:else if story.written?.run === 'changed'}
      <button class="wide {isPrevented ? 'solid' : 'link'}" onclick={returnToStory}>
        Back to the story
      </button>
    {:else if page.presenting.isOn}
      <!-- Present shows the subject alone. -->
    {:else if page.hasRecoveryInStory && run !== undefined && !story.generated}
      <button class="wide link" onclick={() => recovery.showFirst()}>Go to the recovery</button>
    {:else if turn}
      <button class="wide link" onclick={() => lessons.begin(turn.id)}>{turn.name}</button>
    {/if}
  {/snippet}
  {#snippet forward()}
    {#if isActionWalkthrough}
      {#if isSmall && hasWideOffer}
        <!-- The offer takes this place. -->
      {:else if returnToGuide}
        <button class={isWalkthroughOver ? 'solid' : 'quiet'} onclick={returnToGuide}>
          Back to the {lessons.lesson ? 'lesson' : 'story'}
        </button>
      {:else if !walkthroughs.isOnTour && !story.isPreparing}
        <button class="quiet" onclick={() => walkthroughs.playOn()}>Resume run</button>
      {/if}
      <!-- Nothing takes the place of Next, so that one click too many changes nothing. -->
      <button
        class={['solid forward', { over: isWalkthroughOver, steady: walkthroughs.isOnTour }]}
        disabled={isWalkthroughOver}
        data-next-step
        onclick={() => story.forward()}
      >
        {story.predicted ? 'Show me' : 'Next'}
      </button>
    {:else if !story.isOver || whatIf}
      <button
        class="forward {story.asks || isPrevented ? 'quiet' : 'solid'}"
        onclick={() => story.forward()}
      >
        {story.asks ? 'Skip' : 'Next'}
      </button>
    {:else if repeatCommand}
      <button class="quiet" onclick={() => copyCommand(repeatCommand)}>
        Copy command to repeat
      </button>
    {:else if builtInId === undefined}
      <button class="quiet" onclick={done}>Done</button>
    {/if}
  {/snippet}
</Steps>
{#if page.commandLine.belowSteps}
  <Prompt client={page.commandLine.belowSteps} isBelowSteps />
{/if}

<style>
.forward {
  justify-content: center;
  min-width: 72px;
  margin-left: auto;
}
/* The tour's button keeps its size when it reads Show me. */
.steady {
  min-width: 96px;
}
.over {
  visibility: hidden;
}
.what-if {
  justify-self: start;
  height: auto;
  min-height: 24px;
  font-size: 14px;
  text-align: left;
  white-space: normal;
}
.reasons {
  display: flex;
  gap: 16px;
  min-height: 24px;
  font-size: 14px;
}
</style>
