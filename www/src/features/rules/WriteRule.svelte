<script lang="ts">
/**
 * The panel Write a rule, in which the reader replaces one of Raft's rules by an expression, and
 * tests it.
 */
import { tick } from 'svelte';
import type { RuleError, RuleInfo } from '../../engine/core';
import { getPage } from '../../state/context';
import { RULES } from '../../state/rule-texts';
import { isSameRule } from '../../state/rules.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import Hints from '../../views/Hints.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import Solved from '../../views/Solved.svelte';
import RuleResult from './RuleResult.svelte';

const { session, rules, exercises } = getPage();
/**
 * The pause in typing before an error is shown, in milliseconds. An unfinished rule is no mistake.
 */
const ERROR_AFTER = 900;
/** The limit of the field, which is far more than the longest rule needs. */
const MAX_CHARACTERS = 2_000;

let infos: readonly RuleInfo[] = $state.raw([]);
void session.queue.library('ruleInfos').then((all) => {
  infos = all;
});
const about = $derived(RULES.find(({ name }) => name === rules.shown) ?? RULES[0]);
const info = $derived(infos.find(({ name }) => name === rules.shown));
const text = $derived(rules.drafts[rules.shown]);
const inRun = $derived(rules.inRun[rules.shown]);
const test = $derived(rules.test?.name === rules.shown ? rules.test : undefined);

let field: HTMLTextAreaElement | undefined = $state();
let error: RuleError | undefined = $state.raw();

/** Shows the error of the field, and returns whether it holds a rule. */
async function check(): Promise<boolean> {
  const name = rules.shown;
  const checked = text;
  const found = await session.queue.library('ruleError', name, checked);
  if (name !== rules.shown || checked !== text) return false;
  error = found ?? undefined;
  return found === null && checked.trim() !== '';
}
$effect(() => {
  void [rules.shown, text];
  error = undefined;
  const timer = setTimeout(check, ERROR_AFTER);
  return () => clearTimeout(timer);
});

/** The text around the error's column, which counts characters. */
const marked = $derived.by(() => {
  const characters = [...text];
  const at = (error?.column ?? 1) - 1;
  const rest = characters.slice(at).join('');
  const word = /^(\w{1,30}|\S)/u.exec(rest)?.[0] ?? '';
  return {
    offset: text.length - rest.length,
    before: (at > 20 ? '…' : '') + characters.slice(Math.max(0, at - 20), at).join(''),
    word,
  };
});

async function ifValid(run: () => unknown): Promise<void> {
  if (await check()) {
    run();
    return;
  }
  field?.focus();
  field?.setSelectionRange(marked.offset, marked.offset + marked.word.length);
}
const start = (): Promise<void> =>
  ifValid(async () => {
    // Put the rule into the exercise's run, so that it is saved with it.
    if (session.shown.exercise) await exercises.useRule();
    rules.start();
  });

async function insert(name: string): Promise<void> {
  const from = field?.selectionStart ?? text.length;
  const to = field?.selectionEnd ?? text.length;
  const before = text.slice(0, from);
  const typed = `${before}${/[^\s(]$/.test(before) ? ' ' : ''}${name} `;
  rules.type(typed + text.slice(to));
  await tick();
  field?.focus();
  field?.setSelectionRange(typed.length, typed.length);
}

/** Scrolls the error into view, because on phones it lies below the edge of the sheet. */
const reveal = (element: HTMLElement): void => element.scrollIntoView({ block: 'nearest' });

function onkeydown(event: KeyboardEvent): void {
  if (event.key !== 'Enter' || event.shiftKey) return;
  event.preventDefault();
  void start();
}
</script>

<PanelHeader title="Write a rule" />
<PanelBody label="Write a rule">
  <fieldset class="choice" aria-label="Rule">
    {#each RULES as { name, tab } (name)}
      <button aria-pressed={rules.shown === name} onclick={() => (rules.shown = name)}>
        {tab}
      </button>
    {/each}
  </fieldset>
  <div class="field">
    <label for="rule-text">{about.question}</label>
    <textarea
      id="rule-text"
      class="mono"
      rows="2"
      maxlength={MAX_CHARACTERS}
      placeholder={about.example}
      spellcheck="false"
      autocapitalize="off"
      autocomplete="off"
      aria-invalid={error !== undefined}
      aria-describedby="rule-help"
      bind:this={field}
      value={text}
      oninput={(event) => rules.type(event.currentTarget.value)}
      {onkeydown}
    ></textarea>
    <div id="rule-help" class="small">
      {#if error}
        <p class="bad" role="alert" {@attach reveal}>
          Column {error.column}:
          <!-- biome-ignore format: white space would show -->
          {#each error.message.split('`') as part, at (at)}{#if at % 2 === 1}<code>{part}</code>{:else}{part}{/if}{/each}
        </p>
        <pre>{marked.before}<mark>{marked.word || ' '}</mark></pre>
      {:else}
        <p class="soft">Signs: <code>and or not == != &lt; &lt;= &gt; &gt;= + - * / ( )</code></p>
      {/if}
    </div>
  </div>
  {#if test}
    <RuleResult />
  {/if}
  {#if exercises.rule === rules.shown}
    <Hints />
  {/if}
  <table>
    <thead>
      <tr>
        <th colspan="2">Names that you can use</th>
      </tr>
    </thead>
    <tbody>
      {#each info?.values ?? [] as [name, meaning] (name)}
        <tr>
          <td class="name">
            <button class="link mono" aria-label="Insert {name}" onclick={() => insert(name)}>
              {name}
            </button>
          </td>
          <td class="soft small">{meaning}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if info}
    <p class="soft small">
      The real servers run with your rule. It can have {info.words} names, numbers and signs.
      Division drops the remainder, and <code>none</code> is 0.
    </p>
    {#key info.name}
      <details hidden={exercises.rule === info.name}>
        <summary class="small soft">Show Raft's rule</summary>
        <pre>{info.raft}</pre>
      </details>
    {/key}
  {/if}
</PanelBody>
{#if exercises.isRuleRepaired}
  <Solved />
{/if}
<footer class="row">
  {#if rules.replaced === undefined &&
    exercises.rule !== rules.shown &&
    inRun !== '' &&
    (text.trim() === '' || isSameRule(text, inRun))}
    <button class="quiet" onclick={() => session.setRule(rules.shown, '')}>Use Raft's rule</button>
  {:else}
    <button
      class="quiet use"
      disabled={text.trim() === ''}
      onclick={() => ifValid(() => rules.use())}
    >
      <span>Use in {rules.replaced === undefined ? 'this run' : `"${rules.replaced.name}"`}</span>
    </button>
  {/if}
  {#if rules.busy}
    <button class="solid push" onclick={() => rules.stop()}>Stop</button>
  {:else}
    <button
      class="push {exercises.isRuleRepaired ? 'quiet' : 'solid'}"
      disabled={text.trim() === ''}
      onclick={start}
    >
      Test my rule
    </button>
  {/if}
</footer>

<style>
.field {
  display: grid;
  gap: 6px;
}
label {
  font-weight: 600;
}
textarea {
  min-height: calc(2lh + 16px);
  max-height: calc(8lh + 16px);
  font-family: var(--mono);
  font-size: 14px;
  field-sizing: content;
}
textarea[aria-invalid="true"] {
  box-shadow: inset 0 0 0 1.5px var(--bad);
}
mark {
  border-bottom: 2px solid var(--bad);
  background: color-mix(in srgb, var(--bad) 16%, transparent);
  color: inherit;
}
th,
td {
  padding-block: 4px;
  vertical-align: baseline;
  overflow-wrap: normal;
}
.name {
  width: 1%;
}
.name button {
  font-family: var(--mono);
  font-size: 13px;
}
summary {
  cursor: pointer;
}
details pre {
  margin-top: 6px;
}
footer {
  flex: none;
  flex-wrap: nowrap;
  padding: 12px 20px;
  border-top: 1px solid var(--line);
}
.use {
  flex: 0 1 auto;
  min-width: 0;
}
.use span {
  overflow: hidden;
  text-overflow: ellipsis;
}
@media (pointer: coarse), (max-width: 699px) {
  textarea {
    /* Below 16 px, phones zoom into a field that gets the focus. */
    font-size: 16px;
  }
  .name button {
    height: 36px;
  }
}
</style>
