<script lang="ts">
/** Follows the browser's font size, and applies the page's scale to the document. */
import { USUAL_FONT_SIZE } from './media-query';
import { scale } from './scale.svelte';

let fontSize = $state(0);
$effect(() => {
  if (fontSize > 0) scale.ofFont = fontSize / USUAL_FONT_SIZE;
});
$effect(() => {
  document.documentElement.style.setProperty('--scale', String(scale.by));
  document.documentElement.toggleAttribute('data-scaled', scale.by !== 1);
});
</script>

<!-- This measures a width, because a minimum font size changes fonts but not media queries. -->
<div bind:clientWidth={fontSize}></div>

<style>
div {
  position: fixed;
  width: 1rem;
}
</style>
