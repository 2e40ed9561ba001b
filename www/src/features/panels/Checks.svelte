<script lang="ts">
/**
 * The panel Checks: the failed and the passing checks, the servers' alerts, and the scenario's
 * expectations.
 */
import Check from '@lucide/svelte/icons/check';
import Minus from '@lucide/svelte/icons/minus';
import {
  type CheckResult,
  checkResults,
  comparedText,
  failureText,
  isFailed,
  standingText,
  unmetExpectations,
} from '../../drawing/checks';
import { formatCount, formatTime, sourceText } from '../../drawing/format';
import type { ViolationView } from '../../engine/core';
import { getPage } from '../../state/context';
import { firstEventOf } from '../../state/session/focus.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';

const page = getPage();
const { session, lessons, panel, rules, views } = page;

const results = $derived(
  checkResults(session.catalogue.checks, session.shown.rules, session.shown.violations),
);
const failed = $derived(results.filter((check) => isFailed(check.standing)));
const passed = $derived(results.filter((check) => check.standing === 'holds'));
const idle = $derived(results.filter((check) => check.standing === 'nothing'));
const alerts = $derived(
  session.shown.nodes
    .flatMap((node) => node.alerts.map((alert) => ({ ...alert, node: node.id })))
    .sort((a, b) => Number(a.severity !== 'critical') - Number(b.severity !== 'critical')),
);
const bugs = $derived(
  lessons.hidesBug
    ? []
    : (session.shown.scenario?.mutants ?? []).map(
        (name) =>
          session.catalogue.mutants.find((bug) => bug.name === name) ?? { name, description: name },
      ),
);
const unmet = $derived(unmetExpectations(session));
const met = $derived(session.shown.expectations.filter((expectation) => expectation.met));
/** The subtitle. It has the same priorities as the header's button that opens this panel. */
const about = $derived.by(() => {
  if (failed.length === 0 && unmet.length > 0)
    return `${formatCount(unmet.length, 'expectation')} not met`;
  const result = failed.length > 0 ? `${failed.length} of ${results.length} failed` : 'all pass';
  return alerts.length > 0 ? `${result}, ${formatCount(alerts.length, 'alert')}` : result;
});
let opened = $state<string>();

/** The view Requests marks the requests that these checks have found to contradict each other. */
const REQUEST_CHECKS = ['Linearizable', 'Replies are right'];

/** These checks leave out the servers whose disks were damaged or replaced. */
const DURABILITY_CHECKS = ['Acknowledged survives', 'Committed is durable'];
const damaged = $derived(
  session.shown.stage?.servers.filter((server) => server.wasDiskDamaged) ?? [],
);
const exception = ({ info }: CheckResult): string =>
  damaged.length > 0 && DURABILITY_CHECKS.includes(info.name)
    ? `doesn't apply to ${damaged.map(({ id }) => `n${id}`).join(', ')}`
    : '';

function explain({ time, step }: ViolationView): void {
  void session.playback.seek(time, step);
  page.why(firstEventOf(step));
}

function showRequests({ time, step }: ViolationView): void {
  void session.playback.seek(time, step);
  views.show('requests');
}
</script>

{#snippet details(rule: CheckResult)}
  <div class="details small">
    <p>{rule.info.description}</p>
    <p class="soft">{sourceText(rule.info.source)} {comparedText(rule)}</p>
  </div>
{/snippet}

{#snippet injectedBugs()}
  {#if rules.anyInRun}
    <section class="note row" aria-label="Your rule">
      <b class="grow">Your rule is on</b>
      <button class="quiet" onclick={() => panel.open('rule')}>Show your rule</button>
    </section>
  {/if}
  {#if bugs.length > 0}
    <section class="note" aria-label="Injected bug">
      <div class="row">
        <b class="grow">Injected bug is on</b>
        <button class="quiet" onclick={() => void session.setMutants([])}>Turn off</button>
      </div>
      {#each bugs as bug (bug.name)}
        <p>{bug.description}</p>
      {/each}
    </section>
  {/if}
{/snippet}

<PanelHeader title="Checks" {about} />
<PanelBody label="Checks">
  {#each failed as rule, place (rule.info.name)}
    {const first = $derived(rule.first)}
    <section class="note failed" data-rule={rule.info.name} data-standing={rule.standing}>
      <div class="row">
        <b class="grow">{rule.info.name}</b>
        {#if first}
          <button
            class={place === 0 ? 'solid' : 'quiet'}
            onclick={() => session.playback.seek(first.time, first.step)}
          >
            Show
          </button>
        {/if}
      </div>
      <p>{first ? failureText(first) : rule.info.description}</p>
      {#if first}
        <div class="row more">
          <button class="quiet" onclick={() => explain(first)}>Why?</button>
          {#if REQUEST_CHECKS.includes(rule.info.name)}
            <button class="quiet" onclick={() => showRequests(first)}>Show the requests</button>
          {/if}
        </div>
      {/if}
      <details>
        <summary class="small soft">What this check means</summary>
        {@render details(rule)}
      </details>
    </section>
    {#if place === 0}
      {@render injectedBugs()}
    {/if}
  {:else}
    {@render injectedBugs()}
  {/each}
  {#each unmet as expectation (expectation.what)}
    <section class="note failed" data-met="false">
      <b>Expectation not met</b>
      <p>Expected: {expectation.what}</p>
      <p>Found: {expectation.found}</p>
    </section>
  {/each}
  {#if session.shown.isReplay && session.shown.connections?.hasRedisCommands}
    <section class="note" aria-label="Not checked">
      <b>The replies in a recording are not checked</b>
      <p>
        A recording can begin in the middle of the log, or lack a server. The other checks do cover
        the log entries of its commands.
      </p>
    </section>
  {/if}
  {#if alerts.length > 0}
    <section aria-label="Alerts">
      <h3>{formatCount(alerts.length, 'alert')}</h3>
      {#each alerts as alert (`${alert.node} ${alert.name} ${alert.follower ?? ''}`)}
        <button
          class="alert {alert.severity}"
          data-alert={alert.name}
          onclick={() => session.select({ node: alert.node })}
        >
          <b>{alert.caption}</b>
          <span class="soft small">{alert.reason} Raised at {formatTime(alert.since)}.</span>
        </button>
      {/each}
    </section>
  {/if}
  <section class="list">
    {#if idle.length > 0}
      <p class="soft small">{idle.length} of {results.length} have nothing to check yet</p>
    {/if}
    {#each [...passed, ...idle] as rule (rule.info.name)}
      <button
        class="check {exception(rule) ? 'nothing' : rule.standing}"
        aria-expanded={opened === rule.info.name}
        aria-label="{rule.info.name}: {exception(rule) || standingText(rule)}"
        data-rule={rule.info.name}
        data-standing={rule.standing}
        onclick={() => (opened = opened === rule.info.name ? undefined : rule.info.name)}
      >
        {#if rule.standing === 'holds' && !exception(rule)}
          <Check />
        {:else}
          <Minus />
        {/if}
        {rule.info.name}{exception(rule) && `: ${exception(rule)}`}
      </button>
      {#if opened === rule.info.name}
        {@render details(rule)}
      {/if}
    {/each}
  </section>
  {#if met.length > 0}
    <section class="list" aria-label="Expectations">
      <p class="soft small">This scenario expects at its end:</p>
      {#each met as expectation (expectation.what)}
        <p class="expected" data-met="true"><Check /><span>{expectation.what}</span></p>
      {/each}
    </section>
  {/if}
</PanelBody>

<style>
.note {
  padding: 10px 10px 12px 14px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--ink) 5%, var(--card));
  font-size: 14px;
}
.note.failed {
  background: color-mix(in srgb, var(--bad) 9%, var(--card));
}
.note b {
  font-size: 15px;
  font-weight: 600;
}
.failed b {
  color: var(--bad);
}
.note button {
  height: var(--small);
}
.note p {
  margin-top: 4px;
}
.more {
  margin-top: 8px;
}
summary {
  margin-top: 6px;
  cursor: pointer;
}
.list {
  margin: 0 -10px;
}
.list > p {
  padding: 2px 10px 6px;
}
.check {
  width: 100%;
  height: auto;
  min-height: var(--small);
  padding: 0 10px;
  font-size: 14px;
  color: var(--soft);
  text-align: left;
  white-space: normal;
}
.check :global(svg) {
  flex: none;
  width: 16px;
}
.holds :global(svg) {
  color: var(--good);
}
.details {
  display: grid;
  gap: 6px;
  padding: 4px 10px 10px 34px;
}
.note .details {
  padding: 4px 0 0;
}
.expected {
  display: flex;
  gap: 8px;
  font-size: 14px;
}
.expected :global(svg) {
  width: 16px;
  margin-top: 2px;
  color: var(--good);
}
.alert {
  display: grid;
  gap: 2px;
  width: calc(100% + 20px);
  height: auto;
  margin: 0 -10px;
  padding: 8px 10px;
  line-height: 1.4;
  text-align: left;
  white-space: normal;
}
.alert b {
  font-size: 14px;
  font-weight: 600;
  color: var(--warn);
}
.alert.critical b {
  color: var(--bad);
}
</style>
