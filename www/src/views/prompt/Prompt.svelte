<script lang="ts">
/**
 * The command line, which takes commands as `redis-cli` does, with the earlier replies. It stands
 * in a client's card, and in a compact form below the steps.
 */
import CornerDownLeft from '@lucide/svelte/icons/corner-down-left';
import { onMount, tick, untrack } from 'svelte';
import { formatDuration } from '../../drawing/format';
import type { ClientView } from '../../engine/core';
import { getPage } from '../../state/context';
import { SEND_BUTTON } from '../../state/lessons/conditions';
import { commandOf, completions, needsServer, usage } from '../../state/prompt/help';
import { flat, phone, touch } from '../../ui/phone';
import PromptWait from './PromptWait.svelte';
import ReadChoices from './ReadChoices.svelte';

interface Props {
  client: ClientView;
  isBelowSteps?: boolean;
}
let { client, isBelowSteps = false }: Props = $props();
const page = getPage();
const { session, prompt, commandLine, lessons } = page;
const id = $props.id();

const examples = $derived([
  'SET color blue',
  'GET color',
  'INCR visits',
  ...(commandLine.sendsRequests ? [] : ['BLPOP jobs 0']),
  'RPUSH jobs a b c',
  'HELP',
]);
const MAX_COMPLETIONS = 12;

const { text } = $derived(commandLine);
let field: HTMLInputElement | undefined = $state();
let list: HTMLElement | undefined = $state();
/** How far the arrow keys have gone back in the history, and what was typed before. */
let historyOffset = 0;
let draft = '';

const terminal = $derived(prompt.of(client.id));
/** Whether these steps opened during typing, or a line was entered since. */
let hasTyped = $derived.by(() => {
  void page.walkthroughs.current;
  return untrack(() => commandLine.hasFocus);
});
const lines = $derived.by(() => {
  const all = terminal?.lines ?? [];
  if (!isBelowSteps) return all;
  // Replies from before these steps leave their room to the text.
  const firstStep = page.story.generated?.steps[0]?.event?.step ?? Infinity;
  // A command whose reply was lost stays, because the next one may be its retry.
  const previous = all.findLastIndex(({ input, step }) => input !== undefined && step < firstStep);
  const retried = page.story.generated && all[previous]?.isLost ? previous : -1;
  return all.filter(
    ({ input, output, step }, place) =>
      (hasTyped || step >= firstStep || place === retried) &&
      (input || output || (place === all.length - 1 && !all[place - 1]?.isLost)),
  );
});
/** The lines that were entered and are not sent yet. */
const ahead = $derived(terminal?.ahead ?? []);
const isEmpty = $derived(lines.length + ahead.length === 0);
/** Whether the visitor has entered nothing yet. The client may have connected. */
const isUnused = $derived(ahead.length === 0 && lines.every(({ input }) => input === undefined));
/** The typed command's entry in the table of Redis commands, for the help text. */
const row = $derived(commandOf(prompt.commands, text));
const names = $derived(completions(prompt.commands, text).slice(0, MAX_COMPLETIONS));
/** Whether the typed command is a read whose server and path can be chosen. */
const offersChoices = $derived(commandLine.sendsRequests && row?.reads === true);
const hasRoomForSummary = $derived(!isBelowSteps && !(offersChoices && phone.current));
/** Whether the client waits for a reply, and not for an element or a message. */
const awaitsReply = $derived(
  terminal?.state?.open?.waitsFor === 'reply' || terminal?.awaitsRequest === true,
);

const changedAt = $derived(terminal?.state?.changedAt);
const clientId = $derived(client.id);
$effect(() => {
  void [changedAt, session.shown.run, session.shown.scenario?.actions, terminal];
  untrack(() => void prompt.open(clientId).read());
});
/**
 * A value that changes whenever the end of the list does, so that the newest line is scrolled into
 * view.
 */
const scrollKey = $derived(
  [lines.length, lines.at(-1)?.step, lines.at(-1)?.output, ahead.length, changedAt].join(),
);
let listHeight = $state(0);
$effect(() => {
  void [scrollKey, listHeight];
  list?.scrollTo({ top: list.scrollHeight });
});

function send(line: string): void {
  hasTyped = true;
  const sender = client.id;
  const options = offersChoices ? commandLine.readOptions : {};
  commandLine.text = '';
  page.inputs.run(() => prompt.send(sender, line, options));
  historyOffset = 0;
  if (!touch.current) focusField();
}
function complete(name: string): void {
  commandLine.text = text.replace(/\S+$/, `${name} `);
  field?.focus();
}
function onkeydown(event: KeyboardEvent): void {
  const by = { ArrowUp: 1, ArrowDown: -1 }[event.key];
  const [first] = names;
  if (by !== undefined) {
    if (historyOffset === 0) draft = text;
    historyOffset = Math.max(0, Math.min(prompt.history.length, historyOffset + by));
    commandLine.text = historyOffset === 0 ? draft : (prompt.history.at(-historyOffset) ?? '');
  } else if (event.key === 'Tab' && !event.shiftKey && first !== undefined) complete(first);
  else return;
  event.preventDefault();
}
/** Sends a paste of several lines at once, because the field would join them into one. */
function onpaste(event: ClipboardEvent): void {
  const pasted = event.clipboardData?.getData('text') ?? '';
  if (!/[\r\n]/.test(pasted.trim())) return;
  event.preventDefault();
  event.stopPropagation();
  send(text.slice(0, field?.selectionStart ?? 0) + pasted + text.slice(field?.selectionEnd ?? 0));
}

function focusField(): void {
  field?.focus({ preventScroll: true });
  onfocus();
}
function onfocus(): void {
  commandLine.hasFocus = true;
  commandLine.openedFor = client.id;
}
/** Notes that the focus has left, unless the field was removed and its successor takes over. */
function onblur({ currentTarget }: FocusEvent & { currentTarget: HTMLElement }): void {
  queueMicrotask(() => {
    if (currentTarget.isConnected && document.activeElement !== currentTarget)
      commandLine.hasFocus = false;
  });
}

// Fill in what each goal of a lesson waits for. A command that was typed before the prompt opened
// stays until the next goal.
const wanted = $derived(lessons.requestTo(clientId));
let keepsDraft = untrack(() => text !== '' && !commandLine.isSuggested);
$effect(() => {
  const action = wanted;
  if (!keepsDraft) untrack(() => commandLine.suggest(action));
  keepsDraft = false;
});
onMount(() => {
  if (isBelowSteps) return;
  commandLine.openedFor = client.id;
  // The keyboard of a touch screen would cover the cluster and the examples.
  commandLine.hasFocus ||= !touch.current && !page.finding;
});
$effect(() => {
  void wanted;
  const isDone = document.activeElement === field && !commandLine.isLeftOver;
  if (!commandLine.hasFocus || isDone) return;
  const takeFocus = (): void => {
    field?.focus({ preventScroll: true });
    if (commandLine.isLeftOver) field?.select();
  };
  untrack(takeFocus);
  // Take the focus again once the field shows its text, and a closing dialog has restored its own
  // focus. A timer would be too late, because browsers deliver waiting keys first.
  void tick().then(takeFocus);
});
</script>

<!-- A press elsewhere ends the typing, even where the browser leaves the focus in the field. -->
<svelte:window onpointerdowncapture={({ target }) => (commandLine.hasFocus &&= target === field)} />

<div class={['prompt', { compact: isBelowSteps }]}>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div
    class={['lines', { empty: isEmpty }]}
    role="log"
    aria-label="Commands and answers"
    tabindex="0"
    bind:this={list}
    bind:clientHeight={listHeight}
  >
    {#each lines as {
      label,
      input,
      output,
      isError,
      note,
      event,
      took,
      waits,
      isLost,
    }, place (place)}
      <div class="line">
        {#if input !== undefined}
          <pre data-input><span class="soft">{label}</span> <b>{input}</b></pre>
        {/if}
        {#if output !== undefined}
          <pre class={{ bad: isError }} data-reply>{output}</pre>
        {:else if isLost}
          <p class="small" data-lost>connection lost</p>
        {:else if note !== undefined}
          <p class="soft small" data-note>{note}</p>
        {:else if waits && isBelowSteps && awaitsReply}
          <button class="link small" onclick={() => prompt.skip(client.id)}>Skip to reply</button>
        {/if}
        {#if event !== undefined && !isBelowSteps}
          {#if took !== undefined}
            <span class="took soft small num" data-took>{formatDuration(took)}</span>
          {/if}
          <button
            class="quiet"
            data-tip="See the servers that it passed"
            onclick={() => page.why(event)}
          >
            Why?
          </button>
        {/if}
      </div>
    {/each}
    {#if isEmpty && commandLine.isSuggested}
      <p class="soft small">Send the command below, or type your own.</p>
    {:else if isUnused && !isBelowSteps}
      <p class="soft small">Type a Redis command, or try one:</p>
      <div class="examples" translate="no">
        {#each examples as example (example)}
          <button class="quiet mono" onclick={() => send(example)}>{example}</button>
        {/each}
      </div>
    {/if}
    {#if terminal && !(isBelowSteps && awaitsReply)}
      <PromptWait {terminal} {client} />
    {/if}
    {#each ahead as line, place (place)}
      <pre class="soft" data-ahead>{line}</pre>
    {/each}
  </div>
  <div class="help soft small" {id} data-help>
    {#if row}
      {#if hasRoomForSummary || !row.runsHere}
        <p><b>{row.runsHere ? `${row.summary}.` : needsServer(row)}</b></p>
      {/if}
      {#if !commandLine.isSuggested}
        <code>{usage(row)}</code>
      {/if}
    {:else if names.length > 0}
      <div class="names" translate="no">
        {#each names as name (name)}
          <button class="quiet mono" tabindex="-1" onclick={() => complete(name)}>{name}</button>
        {/each}
      </div>
    {:else if !touch.current && isEmpty && !isBelowSteps}
      <p>Tab completes. Arrow up repeats.</p>
    {/if}
  </div>
  {#if offersChoices}
    <div><ReadChoices isBrief={isBelowSteps || phone.current || flat.current} /></div>
  {/if}
  <form
    onsubmit={(event) => {
      event.preventDefault();
      send(text);
    }}
  >
    <span class="soft mono" aria-hidden="true" data-label>{terminal?.label}</span>
    <input
      data-command-line
      aria-label="Command"
      aria-describedby={id}
      placeholder={isBelowSteps ? 'Type a command, such as GET pet' : undefined}
      maxlength="65536"
      autocomplete="off"
      autocapitalize="off"
      spellcheck="false"
      enterkeyhint="send"
      bind:this={field}
      bind:value={commandLine.text}
      {onkeydown}
      {onpaste}
      {onfocus}
      oninput={onfocus}
      {onblur}
    >
    <button
      class={['bare', { solid: lessons.leadsTo(SEND_BUTTON, false) }]}
      type="submit"
      aria-label="Send"
      data-send
    >
      <CornerDownLeft />
    </button>
  </form>
</div>

<style>
.prompt {
  display: grid;
  flex: 1;
  grid-template: minmax(0, 1fr) minmax(0, auto) / minmax(0, 1fr);
  gap: 8px;
  min-height: 0;
  padding: 4px 20px 20px;
}
.lines {
  display: flex;
  flex-direction: column;
  gap: 8px;
  overflow: hidden auto;
  overscroll-behavior: contain;
  outline-offset: -2px;
}
/* As in a terminal, the newest line is next to the field. */
.lines > :global(:first-child) {
  margin-top: auto;
}
.line {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto auto;
  column-gap: 8px;
}
.line:not(:has(button)) [data-reply] {
  grid-column: 1 / 4;
}
.line .quiet {
  grid-area: 1 / 3 / 3;
  align-self: end;
  height: var(--small);
  padding: 0 8px;
  font-size: 13px;
}
.line > :not(button, .took) {
  grid-column: 1;
}
.took {
  grid-area: 1 / 2 / 3;
  align-self: end;
  line-height: var(--small);
}
[data-lost] {
  color: var(--warn);
}
b {
  font-weight: 600;
}
.examples,
.names {
  display: flex;
  gap: 6px;
}
.examples {
  flex-wrap: wrap;
}
.names {
  overflow-x: auto;
}
.mono {
  font-family: var(--mono);
  font-size: 13px;
}
button.mono {
  height: var(--small);
  padding: 0 8px;
}
form {
  display: flex;
  align-items: center;
  gap: 8px;
  padding-left: 10px;
  border-radius: 10px;
  background: var(--stage);
  box-shadow: inset 0 0 0 1px var(--wire);
}
form:has(input:focus) {
  box-shadow: inset 0 0 0 2px var(--ink);
}
input {
  flex: 1;
  padding: 0;
  background: none;
  box-shadow: none;
  font-family: var(--mono);
  outline: none;
}
@media (pointer: fine) and (min-width: 700px) {
  input {
    font-size: 13px;
  }
}
/* The help is above the field, so that the field doesn't move during typing. */
.help {
  overflow: hidden;
  line-height: 18px;
}
.help:has(code) {
  padding: 6px 10px;
  border-radius: 10px;
  background: var(--ground);
}
.help b {
  font-weight: 400;
  color: var(--ink);
}
code {
  font-size: 12px;
}
input::placeholder {
  font: 13px var(--sans);
}
/*
 * Below the steps, the parts are items of the panel. The replies and the help stand above the
 * steps' buttons, and only the field below them, so that Next never moves.
 */
.compact {
  display: contents;
}
.compact > * {
  flex: none;
  margin: 0 20px 6px;
}
/* The replies get two lines, and any room that the step leaves. */
.compact .lines {
  flex: 1000 0 36px;
  gap: 0;
  max-height: max-content;
  padding-left: 8px;
  border-left: 2px solid var(--line);
  line-height: 18px;
}
.compact .line {
  display: flex;
  flex-wrap: wrap;
  justify-content: space-between;
}
.compact :is(.empty, .help:not(:has(*))) {
  display: none;
}
.compact .help {
  padding: 0;
  background: none;
}
.compact form {
  order: 2;
  margin-bottom: 12px;
}
:global(.sheets) .prompt {
  gap: 4px;
  padding-bottom: 8px;
}
@media (min-width: 700px) and (min-height: 800px) {
  .compact .lines {
    flex-basis: 108px;
  }
}
@media (max-height: 499px) {
  .help {
    display: none;
  }
}
</style>
