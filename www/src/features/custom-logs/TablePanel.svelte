<script lang="ts">
/**
 * The panel Start from custom logs: the field for a table of logs, and what Raft's rules say about
 * that table.
 */
import { getPage } from '../../state/context';
import { EXAMPLES } from '../../state/example-logs';
import PanelBody from '../../ui/PanelBody.svelte';
import { sizeQuery } from '../../ui/phone';
import PanelHeader from '../../views/PanelHeader.svelte';

const page = getPage();
const { customLogs } = page;
const answers = $derived(customLogs.answers);
const id = $props.id();
const narrow = sizeQuery('(max-width: 1099px), (max-height: 499px)');
let showsHow = $state(false);

const examples = EXAMPLES.map(({ name, text }) => ({ name, run: () => customLogs.type(text) }));
const lines = $derived(Math.max(3, Math.min(10, customLogs.text.split('\n').length)));
/** The servers whose typed names don't end with their numbers in the playground. */
const renamed = $derived(answers?.rows.filter((row) => !row.name.endsWith(`${row.id}`)) ?? []);
</script>

<PanelHeader title="Start from custom logs" />
<PanelBody label="Start from custom logs">
  {#if customLogs.isOfRun && !customLogs.atRest}
    <div class="ends">
      <p class="soft small">These answers are about the start of the run.</p>
      <button class="quiet" onclick={() => customLogs.startOver()}>Start over</button>
    </div>
  {/if}
  <div class="field">
    <label class="soft" for={id}>A line for each server, a term for each entry.</label>
    <textarea
      {id}
      rows={lines}
      spellcheck="false"
      autocapitalize="off"
      translate="no"
      aria-invalid={Boolean(answers?.error)}
      bind:value={() => customLogs.text, (text) => void customLogs.type(text)}
    ></textarea>
    {#if renamed.length > 0}
      <p class="soft small">{renamed.map((row) => `${row.name} is n${row.id}`).join(', ')}.</p>
    {/if}
  </div>
  {#if answers?.error}
    <p class="bad" role="status">{answers.error}</p>
  {:else if answers}
    {#each answers.warnings as warning (warning)}
      <p class="warning small" role="status">{warning}</p>
    {/each}
    <div class="ends">
      <p role="status">
        <b class={answers.possible ? 'good' : 'bad'}>{answers.verdict.claim}</b>
        {answers.possible ? '' : answers.verdict.reason}
      </p>
      {#if answers.possible}
        <button class="quiet" aria-expanded={showsHow} onclick={() => (showsHow = !showsHow)}>
          How?
        </button>
      {/if}
    </div>
    {#if showsHow && answers.possible}
      <ul class="soft" aria-label="How Raft produces these logs">
        {#each [answers.verdict.reason, ...answers.how].filter(Boolean) as line (line)}
          <li>{line}</li>
        {/each}
      </ul>
    {/if}
    {#if customLogs.alteredElections}
      <p class="warning small">
        This run has your rule or an injected bug. It counts for who can win, but the answers about
        entries hold only for correct Raft.
      </p>
    {/if}
    {#each answers.entries as { claim, reason } (claim)}
      <p><b>{claim}</b> {reason}</p>
    {/each}
    <!--
      This list is left out while the logs show the same answers: in a wide window, at the start of
      the run.
    -->
    {#if narrow.current || !customLogs.atRest}
      <ul aria-label="Who can win">
        {#each answers.rows.filter(({ election }) => election) as row (row.id)}
          <li><b>n{row.id}</b> {customLogs.election(row.id)}</li>
        {/each}
      </ul>
    {/if}
  {/if}
  {#if answers && !answers.possible}
    <p class="soft small">The cluster keeps the last logs that were possible.</p>
  {/if}
</PanelBody>
<div class="ends buttons">
  {#if answers?.larger}
    {const { label, text } = $derived(answers.larger)}
    <button class="solid" onclick={() => customLogs.type(text.trim())}>{label}</button>
  {:else if answers?.loss}
    <button
      class="solid"
      data-tip="Plays the loss of entry {answers.loss.index} of term {answers.loss.term}"
      onclick={() => customLogs.watchLoss()}
    >
      Watch that happen
    </button>
  {/if}
  <button
    class="quiet"
    aria-haspopup="menu"
    onclick={(event) => page.toggleMenu(event.currentTarget, 'Examples', examples)}
  >
    Examples
  </button>
</div>

<style>
.field,
ul {
  display: grid;
  gap: 8px;
}
label {
  font-size: 14px;
  font-weight: 400;
}
textarea {
  font-family: var(--mono);
  line-height: 1.25;
  white-space: pre;
  resize: none;
}
.warning {
  color: var(--warn);
}
.ends {
  display: flex;
  align-items: center;
  gap: 8px;
}
.ends > .quiet {
  flex: none;
  margin-left: auto;
}
.buttons {
  padding: 8px 20px 16px;
}
</style>
