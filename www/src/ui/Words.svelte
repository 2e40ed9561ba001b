<script lang="ts" module>
import { translationBegins } from './translation';

let isTranslated = $state(false);
void translationBegins.then(() => {
  isTranslated = true;
});
</script>

<script lang="ts">
import { touch } from './phone';

/** A text in which `pre-vote` and the names of files don't break at their hyphens. Fingers tap what others click. */
let { text }: { text: string } = $props();
const words = $derived(
  touch.current ? text.replace(/\bClick\b/g, 'Tap').replace(/\bclick\b/g, 'tap') : text,
);
/** A browser would translate each part by itself. */
const parts = $derived(isTranslated ? [words] : words.split(/(\S+-\S+)/));
</script>

<!-- biome-ignore format: white space would show -->
{#each parts as part, at (at)}{#if at % 2 === 1}<span>{part}</span>{:else}{part}{/if}{/each}

<style>
/* Only a word that is longer than the line breaks. */
span {
  display: inline-block;
  max-width: 100%;
}
</style>
