<script lang="ts">
/** A paragraph of a lesson, story or panel, with markup for `**strong**` words and `` `code` ``. */
import Words from './Words.svelte';

let { text }: { text: string } = $props();
/** Joins numbers to their units with a no-break space. */
const withUnits = (words: string): string => words.replace(/(\d) (?=m?s\b|bytes)/g, '$1\u00a0');
const parts = $derived(
  withUnits(text)
    .split(/(\*\*[^*]+\*\*|`[^`]+`)/)
    .map((part) => {
      if (part.startsWith('**')) return { kind: 'strong', words: part.slice(2, -2) };
      if (part.startsWith('`')) return { kind: 'code', words: part.slice(1, -1) };
      return { kind: 'plain', words: part };
    }),
);
</script>

<!-- Words must touch what follows them: no line breaks between the parts. -->
<!-- biome-ignore format: white space would show -->
<p>{#each parts as part, at (at)}{#if part.kind === 'strong'}<strong><Words text={part.words} /></strong>{:else if part.kind === 'code'}<code>{part.words}</code>{:else}<Words text={part.words} />{/if}{/each}</p>

<style>
p {
  text-wrap: pretty;
}
/* Code, such as a key's name, never breaks across lines. */
code {
  white-space: nowrap;
}
</style>
