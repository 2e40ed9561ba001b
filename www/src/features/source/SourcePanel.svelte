<script lang="ts">
import type { QuotedLine } from '../../engine/core';
import { getPage } from '../../state/context';
import type { RuleName } from '../../state/rule-texts';
import { fileOf, RECOVERY, SOURCE_RULES, titleOf } from '../../state/source/catalogue';
import { chapterOf } from '../../state/source/chapters';
import { sourceLine } from '../../ui/external-links';
import PanelBody from '../../ui/PanelBody.svelte';
import ReadWhy from '../../ui/ReadWhy.svelte';
import Words from '../../ui/Words.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import BugOutcome from './BugOutcome.svelte';
import Listing from './Listing.svelte';

/** The source of a rule, with the lines that decided an event. */
const { session, source, rules, panel } = getPage();
const { shown, catalogue } = session;
const { rule, decision, event } = $derived(source.shown);
const quoted = $derived(quote(rule, decision?.reason ?? ''));
/** A recording can't run again with other rules, and an exercise must not. */
const canChange = $derived(!shown.recording && !shown.exercise);
const bug = $derived(catalogue.mutants.find(({ name }) => name === decision?.bug));
const isBugOn = $derived(bug !== undefined && shown.scenario?.mutants.includes(bug.name));
const writableRule = $derived(SOURCE_RULES[rule]?.own);
const origin = $derived.by(() => {
  if (rule === RECOVERY) return 'Recovery has a table of all that it can find. This row applies.';
  if (!decision?.reason) return 'This Rust runs in your browser, and on real servers.';
  return shown.isReplay
    ? 'Your browser has repeated the decision of a real server, with this Rust.'
    : 'This Rust ran just now, in your browser. Real servers run it too.';
});

async function quote(name: string, reason: string): Promise<QuotedLine[]> {
  const file = await fileOf(name).load();
  return session.queue.library('quoteRule', file.default, name, reason);
}

/** Runs again with the injected bug. The button goes away, so the panel takes the focus. */
function skip(button: HTMLElement): void {
  button.closest('aside')?.focus();
  void source.skip();
}

function write(name: RuleName): void {
  rules.shown = name;
  panel.open('rule');
}
</script>

<PanelHeader title={titleOf(rule)} />
<PanelBody label="The rule">
  <div class="parts" data-source={rule}>
    <div>
      {#if event}
        <p><Words text={event.caption} /></p>
      {/if}
      <p class="soft small">
        {origin}
        <ReadWhy href={chapterOf(rule)} />
      </p>
    </div>
    {#if decision?.remark}
      <p class="small" data-remark>{decision.remark}</p>
    {/if}
    {#await quoted}
      <p class="soft" role="status">Loading the source…</p>
    {:then lines}
      {#key lines}
        <Listing {lines} {decision} />
      {/key}
      <p class="soft small">
        <a
          translate="no"
          href={sourceLine(fileOf(rule).path, lines[0]?.number)}
          target="_blank"
          rel="noopener"
          >{fileOf(rule).path}:{lines[0]?.number}</a
        >
        {#if rule === RECOVERY}
          · A row has a case and its outcome, what was found, why that outcome is right, and a
          source.
        {:else if lines.some(({ text }) => text.includes('§'))}
          · § is a section of the Raft paper.
        {/if}
      </p>
    {:catch}
      <p role="alert">The source didn't load. Reload the page.</p>
    {/await}
    {#if bug && isBugOn}
      <p class="small"><b>The injected bug:</b> {bug.description}</p>
    {/if}
  </div>
</PanelBody>
{#if canChange && (bug || writableRule)}
  <footer class="row">
    {#if source.isBranching}
      <p class="soft grow" role="status">The run starts again…</p>
    {:else if bug && isBugOn}
      <BugOutcome bug={bug.name} />
    {:else if bug}
      <button
        class="solid"
        data-tip={bug.description}
        onclick={(click) => skip(click.currentTarget)}
      >
        What if it skipped this?
      </button>
    {/if}
    {#if writableRule}
      <button class="quiet" onclick={() => write(writableRule)}>Write your own rule</button>
    {/if}
  </footer>
{/if}

<style>
.parts {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 8px;
  margin-block: -10px;
}
footer {
  padding: 10px 20px 14px;
}
p {
  max-width: none;
}
/* Both buttons fit into one row. */
@media (max-width: 699px) {
  footer {
    gap: 6px;
    padding-inline: 14px;
  }
  footer :global(button) {
    flex: auto;
    justify-content: center;
    padding-inline: 6px;
    font-size: 13px;
  }
}
</style>
