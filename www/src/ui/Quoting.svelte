<script lang="ts">
/** A plain text in which the commands that a user has typed stand out. */
let { text, quotations = [] }: { text: string; quotations?: readonly string[] | undefined } =
  $props();

const escaped = (literal: string): string => literal.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** The parts of the text. Every second one is a command. */
const parts = $derived.by(() => {
  // A command of one word, such as `get`, could be a word of the sentence.
  const commands = quotations.filter((command) => command.includes(' '));
  if (commands.length === 0) return [text];
  const longestFirst = commands.toSorted((a, b) => b.length - a.length).map(escaped);
  return text.split(new RegExp(`(?<!\\S)(${longestFirst.join('|')})(?!\\w)`));
});
</script>

{#each parts as part, at (at)}
  {#if at % 2 === 1}
    <code>{part}</code>
  {:else}
    {part}
  {/if}
{/each}

<style>
code {
  padding: 0 0.2em;
  border-radius: 4px;
  background: var(--hover);
  font: inherit;
  box-decoration-break: clone;
}
</style>
