<script lang="ts" module>
/**
 * Inline text for captions and panels. Words like `pre-vote` don't break, and "click" becomes "tap"
 * on touch screens.
 */
import { translationBegins } from './translation';

let isTranslated = $state(false);
void translationBegins.then(() => {
  isTranslated = true;
});
</script>

<script lang="ts">
import { touch } from './phone';

let { text }: { text: string } = $props();
const words = $derived(
  touch.current ? text.replace(/\bClick\b/g, 'Tap').replace(/\bclick\b/g, 'tap') : text,
);
/** A translated text stays whole, because the browser would translate each part by itself. */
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
