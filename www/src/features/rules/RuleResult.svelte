<script lang="ts">
import { formatCount, formatTime } from '../../drawing/format';
/** The progress and the result of a rule's test, in the panel Write a rule. */
import { getPage } from '../../state/context';
import { isSameRule, TEST_RUNS } from '../../state/rules.svelte';
import Words from '../../ui/Words.svelte';

const { rules } = getPage();
const test = $derived(rules.test);
const report = $derived(test?.report);
const failure = $derived(report?.failure);
const phase = $derived.by(() => {
  if (test?.error !== undefined) return 'stopped';
  if (report === undefined) return 'testing';
  if (failure === undefined) return 'survived';
  return failure.blocksProgress ? 'blocks' : 'refuted';
});
const runs = $derived(formatCount(report?.runs ?? test?.runs ?? 0, 'run'));
const isEdited = $derived(test !== undefined && !isSameRule(test.text, rules.drafts[test.name]));

let box: HTMLElement | undefined = $state();
$effect(() => {
  void phase;
  box?.scrollIntoView({ block: 'nearest' });
});
</script>

<section
  class={['result', { edited: isEdited }]}
  data-verdict={phase}
  aria-label="Result"
  bind:this={box}
>
  <p role="status">
    {#if phase === 'testing'}
      <b>{test?.shrinks ? 'Shrinking the run that failed' : 'Testing your rule'}</b>
    {:else if phase === 'stopped'}
      <b class="bad">The test stopped:</b> {test?.error}
    {:else if phase === 'survived'}
      <b class="good">Your rule survived {runs}.</b>
    {:else if phase === 'blocks'}
      <b class="warn">Your rule blocks progress.</b> No check failed in {runs}.
    {:else}
      <b class="bad">Your rule fails.</b>
    {/if}
    {#if isEdited}
      <span class="soft">You have changed it since.</span>
    {/if}
  </p>
  {#if phase === 'testing'}
    <progress aria-label="Runs" max={TEST_RUNS} value={test?.runs}></progress>
    <p class="soft num">{runs}</p>
  {:else if report && !failure}
    <p>
      That is no proof: another run could still fail.
      {#if report.runsThatDiffer === 0}
        In these, it always decided as Raft does.
      {:else}
        In {formatCount(report.runsThatDiffer, 'run')} it decided otherwise than Raft, and no check
        failed.
      {/if}
    </p>
    {#if test?.difference}
      {const difference = $derived(test.difference)}
      <p>
        <button class="quiet" onclick={() => rules.show(difference, difference.decision)}>
          Watch an example
        </button>
      </p>
    {/if}
  {:else if failure}
    {const { decision } = $derived(failure)}
    {#if decision}
      <p>
        <button
          class="link num"
          aria-label="Show the decision"
          onclick={() => rules.show(failure, decision)}
        >
          At {formatTime(decision.time)}
        </button>
        <Words text={decision.caption} />
        Your rule saw:
      </p>
      <dl>
        {#each decision.values as [name, value] (name)}
          <div data-value={name}>
            <dt class="mono soft">{name}</dt>
            <dd class="num">{value}</dd>
          </div>
        {/each}
      </dl>
    {/if}
    <p>
      <button
        class="link num"
        aria-label="Show the failure"
        onclick={() => rules.show(failure, failure)}
      >
        At {formatTime(failure.time)}
      </button>
      <Words text={failure.text} />
    </p>
  {/if}
</section>

<style>
.result {
  display: grid;
  gap: 8px;
  padding: 12px 14px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--ink) 5%, var(--card));
  font-size: 14px;
  scroll-margin-block: 8px;
}
b {
  font-size: 15px;
  font-weight: 600;
}
.good {
  color: var(--good);
}
.warn {
  color: var(--warn);
}
.edited b {
  color: var(--soft);
}
.link {
  margin-right: 4px;
  font-weight: 600;
}
dl {
  columns: 2 160px;
  column-gap: 16px;
}
dl div {
  display: flex;
  align-items: baseline;
  justify-content: space-between;
  break-inside: avoid;
}
dt {
  font-size: 12px;
}
dd {
  font-weight: 600;
}
progress {
  width: 100%;
  height: 4px;
  accent-color: var(--ink);
}
</style>
