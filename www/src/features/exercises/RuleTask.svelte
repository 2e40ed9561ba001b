<script lang="ts">
import { formatCount } from '../../drawing/format';
/**
 * The part of an exercise's task that shows the rule that a student would hand in, and how its test
 * went.
 */
import { getPage } from '../../state/context';
import type { RuleName } from '../../state/rule-texts';
import { isSameRule } from '../../state/rules.svelte';
import Hints from '../../views/Hints.svelte';
import Outcome from './Outcome.svelte';

let { name }: { name: RuleName } = $props();
const { rules, exercises } = getPage();
const text = $derived(rules.drafts[name]);
const report = $derived(
  rules.test?.name === name && isSameRule(rules.test.text, text) ? rules.test.report : undefined,
);
const result = $derived.by(() => {
  if (report === undefined) return 'Not tested yet.';
  if (report.failure === undefined) return `It survived ${formatCount(report.runs, 'run')}.`;
  return report.failure.blocksProgress ? 'It blocks progress.' : 'It fails the test.';
});
</script>

<section aria-label="Your rule">
  <h3>Your {name} rule</h3>
  {#if text !== ''}
    <pre>{text}</pre>
  {/if}
  <Outcome met={report && report.failure === undefined}>
    {result}
    <button class="link" onclick={() => exercises.writeRule()}>Edit and test</button>
  </Outcome>
  <Hints />
</section>

<style>
section {
  display: grid;
  gap: 8px;
}
pre {
  padding: 8px 12px;
  border-radius: 10px;
  background: var(--hover);
}
</style>
