<script lang="ts">
/**
 * The panel "Why?": the reason for an event with its numbers, and the chain of its causes, newest
 * first. For a reply, a key or a failed check, it begins with the cause in the data, and folds that
 * chain.
 */
import Undo from '@lucide/svelte/icons/undo-2';
import { onMount } from 'svelte';
import { formatTime, ruleText, withoutPadding } from '../../drawing/format';
import type { CauseView, EventView, MarkerKind } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
import { removalName } from '../../state/commands/command';
import { getPage } from '../../state/context';
import { ACTION_WAITS } from '../../state/session/actions.svelte';
import { firstEventOf } from '../../state/session/focus.svelte';
import { whyReport } from '../../state/share/reports';
import EntryCell from '../../ui/EntryCell.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import { phone } from '../../ui/phone';
import Words from '../../ui/Words.svelte';
import CopyMarkdown from '../../views/CopyMarkdown.svelte';
import PanelEvidence from '../../views/PanelEvidence.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import ShowRule from '../../views/ShowRule.svelte';
import Printed from '../../views/trace/Printed.svelte';
import DataChain from './DataChain.svelte';

const KEY_EVENTS = 3;
/**
 * The kinds of timeline markers that are not offered, because they are no events of the run or only
 * follow from one.
 */
const NOT_EXPLAINED: ReadonlySet<MarkerKind> = new Set(['request', 'violation', 'alert']);

const page = getPage();
const { focus, session, panel, figure, lessons } = page;
const { shown } = session;
onMount(() => focus.watch());
/** Returns the most important event of a cause; a vote rather than the new term before it. */
const mainEventOf = ({ events }: CauseView): EventView | undefined =>
  events.find((event) => event.weight === 'story') ??
  events.find((event) => !hasKind(event, 'new-term')) ??
  events[0];
const { answer, diagnosis } = $derived(focus);
/** Whether the data explains the event. The messages that led to it are folded then. */
const hasLinks = $derived((diagnosis?.links.length ?? 0) > 0);
/** The cause that was clicked, while its moment is shown: then the panel explains it. */
const chosen = $derived(
  answer?.causes.find(
    (cause) => cause.step === shown.step && mainEventOf(cause)?.id === focus.event,
  ),
);
const event = $derived(chosen ? mainEventOf(chosen) : answer?.event);
const origin = $derived(chosen ? chosen.origin : answer?.origin);
const commit = $derived(chosen ? undefined : answer?.commit);
/** The scenario's action that this event stands for, if any. */
const action = $derived.by(() => {
  const { time, weight, kind, place } = event ?? {};
  if (time === undefined || (weight !== 'story' && kind !== 'asks')) return undefined;
  return shown.scenario?.actions.findLast((action) => {
    const isNow = action.time <= time && action.time + ACTION_WAITS >= time;
    return isNow && (place === 'world' || action.place === place);
  });
});
const question = $derived(answer ? (focus.question ?? answer.event.caption) : 'Why?');
/** The caption, unless that is the title. */
const detail = $derived(chosen || focus.question ? (event?.caption ?? '') : '');
/** The last key events besides this one: the reader may mean one of them. */
const others = $derived(
  shown.markers
    .filter(({ time, kind }) => time <= shown.time && !NOT_EXPLAINED.has(kind))
    .slice(-KEY_EVENTS)
    .flatMap(({ time, node, label }) => {
      const found = shown.history.past.findLast(
        (earlier) =>
          earlier.time === time &&
          earlier.weight === 'story' &&
          (node === undefined || earlier.place === `n${node}`),
      );
      return found && found.id !== event?.id ? [{ id: found.id, label }] : [];
    })
    // List each event once, even if it has several markers.
    .filter(({ id }, index, all) => all.findIndex((other) => other.id === id) === index),
);

/** Removes the action and closes the panel, which then has nothing left to explain. */
function remove(id: number): void {
  panel.back();
  void session.actions.undoOrRemove(id);
}
</script>

{#snippet rule()}
  {#if event?.rule}
    <span class="soft">{ruleText(event.rule)}</span>
  {/if}
{/snippet}

<!-- The other key events stay in view, except on phones. -->
{#snippet otherEvents()}
  {#if others.length > 0 && !hasLinks}
    <footer class={['row', { pinned: !phone.current }]} role="group" aria-label="Other key events">
      <span class="soft small">Other key events</span>
      {#each others as { id, label } (id)}
        <button class="quiet small" onclick={() => focus.why(id)}>{label}</button>
      {/each}
    </footer>
  {/if}
{/snippet}

{#snippet messages()}
  {#if answer && event}
    <div data-why={diagnosis ? undefined : event.id} data-kind={event.kind}>
      {#if event.step > shown.step}
        <p class="soft">This happens later, at {formatTime(event.time)}.</p>
      {/if}
      {#if origin}
        <p>{origin}</p>
      {/if}
      {#if commit}
        {const { index, term, voters } = $derived(commit)}
        <p>{detail} {@render rule()}</p>
        {#if event.step < shown.step}
          <p class="soft">At {formatTime(event.time)}:</p>
        {/if}
        <ul>
          {#each voters as { id, stored } (id)}
            <li class="voter">
              <b>n{id}</b>
              <EntryCell {index} {term} {stored} committed={stored} />
              <span class="soft">{stored ? 'stored' : 'no answer yet'}</span>
            </li>
          {/each}
        </ul>
      {:else}
        {#if detail !== ''}
          <p class="detail"><Words text={detail} /></p>
        {/if}
        <p><Words text={event.reason ?? ''} /> {@render rule()}</p>
        {#if figure.whyEvidence && !lessons.hidesBug}
          <div class="decision">
            <PanelEvidence evidence={figure.whyEvidence} time={figure.time} />
          </div>
        {/if}
      {/if}
      {#if !lessons.hidesBug}
        <ShowRule {event} look="quiet" />
      {/if}
      {#if shown.trace}
        <div class="undo"><Printed step={event.step} /></div>
      {/if}
      {#if action}
        {const { id } = $derived(action)}
        <p class="undo">
          <button class="quiet" onclick={() => remove(id)}>
            <Undo /> {removalName(session.actions, action)}
          </button>
        </p>
      {/if}
    </div>
    {#if focus.faults.length > 0 && !chosen}
      <h3>It started with</h3>
      <ul class="faults" aria-label="Faults">
        {#each focus.faults as { id, time, caption } (id)}
          <li>
            <button onclick={() => focus.select(id, time)}>
              <span class="what origin"><Words text={caption} /></span>
              <span class="soft small num">{formatTime(time)}</span>
            </button>
          </li>
        {/each}
      </ul>
    {/if}
    {#if answer.causes.length > 0}
      <h3>
        {#if chosen}
          {const { id, time } = $derived(answer.event)}
          <button class="link" onclick={() => focus.select(id, time)}>
            {question}
          </button>
        {:else}
          What led here
        {/if}
      </h3>
    {/if}
    <ol>
      {#each focus.rows as { cause, times, since } (cause.step)}
        <li>
          <button
            data-cause={cause.step}
            aria-current={cause.step === shown.step ? 'step' : undefined}
            onclick={() =>
              focus.select(mainEventOf(cause)?.id ?? firstEventOf(cause.step), cause.time)}
          >
            <span class={['what', { origin: cause.origin }]}>
              {cause.short}
              {#if times > 1}
                <span class="soft small">{times} times since {formatTime(since)}</span>
              {/if}
              {#if cause.step === shown.step}
                {#each cause.leadsTo as reason, place (place)}
                  <span class="soft small" data-way={reason.kind}>{reason.sentence}</span>
                {/each}
              {/if}
              {#if cause.origin && cause !== chosen}
                <span class="soft small">{cause.origin}</span>
              {/if}
            </span>
            <span class="soft small num">{formatTime(cause.time)}</span>
          </button>
        </li>
      {/each}
    </ol>
    {#if focus.hasEarlier}
      <p><button class="quiet" onclick={() => focus.showEarlier()}>Show earlier</button></p>
    {:else if answer.more}
      <p class="soft">Earlier causes are too far back to follow.</p>
    {:else if answer.causes.length > 0}
      <p class="soft">This is where it started.</p>
    {/if}
  {/if}
{/snippet}

<PanelHeader title={diagnosis ? withoutPadding(diagnosis.question) : (chosen?.short ?? question)} />
<PanelBody label="Why?">
  {#if diagnosis}
    <div data-why={answer?.event.id ?? 'key'} data-kind={answer?.event.kind}>
      <DataChain {diagnosis} />
    </div>
  {/if}
  {#if answer && hasLinks}
    <details>
      <summary class="soft">The messages that led here</summary>
      <div class="folded">{@render messages()}</div>
    </details>
  {:else}
    {@render messages()}
  {/if}
  {#if answer || diagnosis}
    <p><CopyMarkdown report={() => whyReport(page)} /></p>
  {:else if focus.askedKey && focus.answered}
    <p class="soft">No server is running at that moment.</p>
  {:else if focus.askedEvent === undefined && !focus.askedKey}
    <p class="soft">Press Play to start.</p>
  {:else if focus.answered}
    <p class="soft">This event belongs to another branch.</p>
  {:else}
    <p class="soft" role="status">Finding causes…</p>
  {/if}
  {#if phone.current}
    {@render otherEvents()}
  {/if}
</PanelBody>
{#if !phone.current}
  {@render otherEvents()}
{/if}

<style>
footer {
  padding-top: 12px;
  border-top: 1px solid var(--line);
}
.pinned {
  padding: 12px 20px 16px;
}
footer span {
  flex-basis: 100%;
}
.detail {
  margin-bottom: 8px;
  font-weight: 600;
}
summary {
  font-size: 14px;
  cursor: pointer;
}
.folded {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 16px;
  margin-top: 12px;
}
.decision {
  margin-block: 12px;
}
.undo {
  margin-top: 12px;
}
.voter b {
  width: 22px;
}
.voter {
  display: flex;
  align-items: center;
  gap: 12px;
  height: 30px;
}
ul {
  margin-top: 10px;
}
h3 {
  margin-bottom: -8px;
}
h3 button {
  text-align: left;
  white-space: normal;
}
ol {
  position: relative;
  margin: 0 -8px;
}
ol::before {
  content: "";
  position: absolute;
  top: 20px;
  bottom: 24px;
  left: 13px;
  width: 1.5px;
  background: var(--line);
}
.faults {
  margin: 0 -8px;
}
ol button,
.faults button {
  display: flex;
  align-items: baseline;
  gap: 14px;
  width: 100%;
  height: auto;
  min-height: var(--target);
  padding: 7px 8px;
  line-height: 1.4;
  text-align: left;
  white-space: normal;
}
ol button::before {
  content: "";
  z-index: 1;
  flex: none;
  width: 11px;
  height: 11px;
  border: 2px solid var(--soft);
  border-radius: 50%;
  background: var(--card);
}
ol:not(:has([aria-current])) li:first-child button::before,
[aria-current]::before {
  border-color: var(--ink) !important;
  background: var(--ink) !important;
}
.what {
  flex: 1;
}
.origin {
  font-weight: 600;
}
.what .small {
  display: block;
  font-weight: 400;
}
.num {
  white-space: nowrap;
}
</style>
