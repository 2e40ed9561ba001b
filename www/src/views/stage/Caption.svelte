<script lang="ts">
import {
  formatTime,
  lastCommitted,
  leadersText,
  shorten,
  withoutPadding,
} from '../../drawing/format';
import type { EventView } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
/**
 * The caption, which is one line of text on the stage. It shows a problem, the chosen fault,
 * progress, a message of the view, or the current event. A notice stands above it, so that both
 * can be read.
 */
import { getPage } from '../../state/context';
import { promptCaption } from '../../state/prompt/caption';
import { isOutdated } from '../../state/session/history';
import { STARTED_AT } from '../../state/session/playback.svelte';
import { RUN_CLOSED } from '../../state/session/session.svelte';
import { phone, touch } from '../../ui/phone';
import Words from '../../ui/Words.svelte';
import Notice from './Notice.svelte';
import Problem from './Problem.svelte';

const page = getPage();
const { session, tool, scenarios, offline, panel, focus, recovery, story, lessons } = page;
const { shown, feedback } = session;

/**
 * How long an event stays while time runs, and how long a reader needs to react to one, in
 * milliseconds.
 */
const MIN_EVENT_TIME = 1_500;
const REACTION_TIME = 600;
/** From this speed on, events pass faster than they can be read. */
const FAST = 1 / 10;

/** Whether the panel explains the moment shown, so that the event's sentence would repeat it. */
const isToldByPanel = $derived.by(() => {
  const showsStory = story.isShown || (story.isOpen && panel.shown === 'source');
  if (showsStory && (story.drawn !== undefined || story.isPreparing)) return true;
  if (focus.event !== undefined || recovery.view) return false;
  if (page.exercises.moments.includes(shown.time)) return true;

  // What has happened before an exercise begins is not part of its task.
  const start = page.isTeaching ? shown.exercise?.start : undefined;
  return lessons.tellsMoment || (shown.time === start && (page.event?.time ?? 0) < start);
});
const fault = $derived(tool.fault);
const instruction = $derived.by(() => {
  if (fault?.id === 'partition') return 'Partition: choose the servers of one side.';
  if (fault?.id === 'cut') return 'Draw across links to cut them, or across cut ones to heal them.';
  if (fault?.on === 'message') return 'Click a message.';
  return touch.current ? 'Click a server.' : 'Click a server or press its number.';
});
/** Whether the notice's button replaces "Why?", because a phone has room for only one. */
const replacesWhy = $derived(
  phone.current &&
    feedback.notice !== '' &&
    (session.branches.left !== undefined || feedback.notice === RUN_CLOSED),
);

/**
 * The event that is told. While time runs, each stays long enough to be read, unless the drawing
 * contradicts it.
 */
let event: EventView | undefined = $state.raw();
let former: EventView | undefined;
let shownAt = 0;
$effect(() => {
  const next = page.event;
  const show = (): void => {
    if (next?.id !== event?.id) {
      former = event;
      shownAt = performance.now();
    }
    event = next;
  };
  const wait = shownAt + MIN_EVENT_TIME - performance.now();
  const stays = event && next && next.id > event.id && !isOutdated(event, shown.history);
  if (session.playback.moving && wait > 0 && stays) {
    const timer = setTimeout(show, wait);
    return () => clearTimeout(timer);
  }
  show();
  return undefined;
});
/**
 * Returns the event that "Why?" is about. A click just after the sentence has changed means the one
 * before.
 */
const eventToExplain = (): EventView | undefined =>
  session.playback.moving && performance.now() - shownAt < REACTION_TIME
    ? (former ?? event)
    : event;
/**
 * The state of the cluster, which is shown at high speeds instead of an event that has long passed.
 */
const summary = $derived.by(() => {
  if (
    !session.playback.playing ||
    session.playback.speed < FAST ||
    shown.time < session.playback.slowUntil ||
    recovery.view
  )
    return undefined;
  // "Play slowly" replays a write of a real cluster at its own low speed, so its events can be
  // read.
  if (session.actions.actOnCluster && session.playback.playsTo !== undefined) return undefined;
  const catchUp = shown.stage?.servers.find((server) => server.catchUp)?.catchUp;
  if (catchUp) return catchUp.sentence;
  const commit = lastCommitted(shown.nodes);
  const committed = commit > 0 ? ` Entry ${commit} is committed.` : '';
  return `${leadersText(shown.nodes, shown.nameOf)}${committed}`;
});
/**
 * The server whose recovery from its disk gets a button that explains it step by step. That is the
 * one that recovered in the current event, or else one that may have lost data and so can't vote
 * yet.
 */
const offeredRecovery = $derived.by(() => {
  if (page.walkthroughs.actionWalkthrough && recovery.view) return undefined;
  const recoveries = shown.nodes.flatMap((node) => {
    const steps = recovery.of(node.id);
    return steps ? [{ node, steps }] : [];
  });
  const told = recoveries.find(({ steps }) => steps.step === event?.step);
  return told ?? recoveries.find(({ node }) => node.standing === 'voteOnHold');
});
/**
 * The text to show. A notable recovery wins over the usual events of a restart, which would hide
 * it.
 */
const sentence = $derived.by(() => {
  const isUsual = hasKind(event, 'recovered', 'restarted');
  const hidden =
    isUsual && offeredRecovery?.steps.step === event?.step ? offeredRecovery?.steps : undefined;
  // A recovery's phases are read, compare, decide and catch up. The second says what was wrong with
  // the disk.
  const phase = recovery.phase ?? (hidden?.isKeyEvent ? hidden.phases[1] : undefined);
  const ofPrompt = event && promptCaption(shown.connections?.prompts ?? [], event);
  return (
    page.incidents.caption ?? phase?.caption ?? story.ending ?? ofPrompt ?? event?.caption ?? ''
  );
});
/** The client's command that the event is about, which is shown after the sentence. */
const subject = $derived(
  sentence === event?.caption && !phone.current
    ? shown.stage?.subjects.find(({ time, kind }) => time === event?.time && kind === event.kind)
    : undefined,
);
/** The server or client that begins the sentence and is shown in bold, or an empty string. */
const actor = $derived.by(() => {
  const name = shown.trace ? shown.nameOf(event?.place ?? '') : /^[nc]\d+/.exec(sentence)?.[0];
  return name && sentence.startsWith(name) ? name : '';
});
const rest = $derived(withoutPadding(sentence.slice(actor.length)));
</script>

{#snippet notice()}
  {#if feedback.notice !== ''}
    <div class="notice"><Notice /></div>
  {/if}
{/snippet}

{#if feedback.problem}
  <Problem problem={feedback.problem} onclose={() => (feedback.problem = undefined)} />
{:else if fault}
  <p role="status" class={{ alone: fault.choices || fault.id === 'partition' }}>
    <Words text={instruction} />
  </p>
  {#if fault.choices}
    <select aria-label={fault.name} bind:value={tool.choice}>
      {#each fault.choices as choice (choice.id)}
        <option value={choice.id}>{choice.name}</option>
      {/each}
    </select>
  {/if}
  {#if fault.id === 'partition'}
    <button class="solid" disabled={!tool.canPartition} onclick={() => tool.partition()}>
      Partition
    </button>
  {/if}
  <button class="quiet" onclick={tool.cancel}>Cancel</button>
{:else if session.playback.target !== undefined || session.playback.underway}
  <p role="status">
    {session.playback.target === undefined
      ? `Searching… ${session.playback.reached === undefined ? '' : formatTime(session.playback.reached)}`
      : `Going to ${formatTime(session.playback.target)}…`}
    {#if session.playback.progress !== undefined}
      <span class="num">{Math.floor(session.playback.progress * 100)}%</span>
    {/if}
  </p>
  <button class="quiet" data-interrupts onclick={() => session.playback.cancel()}>Cancel</button>
{:else if offline.newer}
  <p role="status">New version available</p>
  <button class="quiet" onclick={() => location.reload()}>Reload</button>
{:else if scenarios.continued}
  <p role="status">Welcome back. Your last run is open.</p>
  <button class="quiet" onclick={() => void scenarios.startOver()}>Start over</button>
  {#if feedback.notice !== RUN_CLOSED}
    {@render notice()}
  {/if}
{:else if page.notice}
  <p role="status" data-tip={page.notice.tip}>{page.notice.text}</p>
  <button class="quiet" onclick={page.notice.run}>{page.notice.button}</button>
  {@render notice()}
{:else if isToldByPanel}
  {@render notice()}
{:else if event && (shown.time > STARTED_AT || shown.trace)}
  <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
  <!-- biome-ignore lint/a11y/useKeyWithClickEvents: the key E does the same -->
  <p
    class="sentence"
    data-tip="Events (E)"
    data-tip-side="bottom"
    onclick={() => panel.toggle('events')}
  >
    {#if summary}
      <span class="num" data-present="summary">{summary}</span>
    {:else}
      <span data-present={event.kind}><b>{actor}</b><Words text={rest} /></span>
      {#if subject}
        <span class="subject" translate="no" data-subject
          >{shorten(withoutPadding(subject.command), 24)}</span
        >
      {/if}
    {/if}
  </p>
  {#if offeredRecovery && !replacesWhy}
    {const { node, steps } = $derived(offeredRecovery)}
    <button
      class="quiet"
      data-tip="What n{node.id} found on its disk, and what it did"
      data-tip-side="bottom"
      onclick={() => recovery.show(node.id, steps.time)}
    >
      {steps.step === event.step ? 'Show the steps' : `Recovery of n${node.id}`}
    </button>
  {/if}
  {#if !summary &&
    !shown.isObserved &&
    !story.ending &&
    !replacesWhy &&
    !(offeredRecovery && phone.current) &&
    (panel.shown !== 'why' || event.id !== focus.askedEvent)}
    <button
      class="quiet"
      data-tip="What led to this (W)"
      data-tip-side="bottom"
      onclick={() => page.why(eventToExplain()?.id)}
    >
      Why?
    </button>
  {/if}
  {@render notice()}
{:else if lessons.missed !== undefined}
  <!-- The lesson asks for Try again, and not for Play. -->
  {@render notice()}
{:else}
  <p data-present="none">
    {shown.stage?.areTimersHeld ? 'Timers are held. Choose who times out.' : 'Press Play to start.'}
  </p>
  {@render notice()}
{/if}

<style>
/* The text wraps in itself, so that its buttons stay beside it. */
p {
  flex: 1;
  max-width: max-content;
  font-size: 17px;
  line-height: 1.4;
  letter-spacing: -0.005em;
  text-align: center;
  text-wrap: balance;
}
.sentence {
  padding: 4px 8px;
  margin: 0 -8px;
  border-radius: 10px;
  cursor: pointer;
}
.sentence:hover {
  background: var(--hover);
}
.subject {
  padding: 2px 7px;
  border-radius: 5px;
  background: var(--hover);
  font-size: 14px;
  white-space: nowrap;
}
b {
  font-weight: 650;
}
button {
  height: 32px;
}
select {
  height: 32px;
}
/*
 * The notice is above the event, which keeps its place. On phones, its text is below and its button
 * beside the event.
 */
.notice {
  display: flex;
  flex: 0 0 100%;
  order: -1;
  align-items: center;
  justify-content: center;
  gap: 8px;
}
@media (max-width: 699px) {
  p {
    max-width: none;
    font-size: 16px;
    text-align: left;
  }
  button {
    height: 44px;
  }
}
@media (max-width: 699px) and (min-height: 500px) {
  .sentence {
    padding-block: 0;
  }
  .alone {
    flex: 0 0 100%;
  }
  .notice {
    display: contents;
  }
  .notice :global(p) {
    order: 1;
    flex: 0 0 100%;
  }
}
@media (max-height: 499px) {
  p {
    max-width: max-content;
    font-size: 14px;
    line-height: 1.25;
    text-align: center;
  }
  button {
    height: 36px;
  }
}
</style>
