<script lang="ts">
import { withoutPadding } from '../../drawing/format';
/**
 * A paragraph in the view Summary or above the list of commands. A count of commands in it links to
 * their list.
 */
import type { Affected, Phrase } from '../../engine/core';
import { press } from '../../ui/press';

let {
  phrases,
  onlist,
}: { phrases: readonly Phrase[]; onlist?: (how: Affected, text: string) => void } = $props();

/** Joins numbers to their units with a no-break space. */
const withUnits = (text: string): string =>
  text.replace(/(\d) (?=m?s\b|connection|[KMG]iB|[kMG]?bit)/g, '$1\u00a0');
</script>

<!--
  This is a span, because a button would split its sentence, for line breaks and for a translation.
-->
{#snippet link(text: string, onclick: () => void)}
  <span class="link" role="button" tabindex="0" {onclick} onkeydown={press(onclick)}>{text}</span>
{/snippet}

<!-- biome-ignore format: white space would show -->
<p>{#each phrases as { text, commands, isCode }, at (at)}{#if commands}{@render link(text, () => onlist?.(commands, text))}{:else if isCode}<code>{withoutPadding(text)}</code>{:else}{withUnits(text)}{/if}{/each}</p>

<style>
p {
  font-size: 14px;
  overflow-wrap: anywhere;
}
.link {
  text-decoration: underline;
  text-decoration-color: currentColor;
  text-underline-offset: 3px;
  cursor: pointer;
}
</style>
