<script lang="ts">
/**
 * The top of the views Charts and Requests: their controls, and two lines that say how to read the
 * drawing.
 */
import type { Snippet } from 'svelte';

let { children, explains }: { children: Snippet; explains: string } = $props();
</script>

<header>
  {@render children()}
  <p class="soft">{explains}</p>
</header>

<style>
header {
  display: flex;
  gap: 16px;
  align-items: center;
  align-self: start;
  min-height: 36px;
  margin: 16px var(--switch, 8px) 0 16px;
  container-type: inline-size;
}
p {
  font-size: 13px;
  line-height: 18px;
  white-space: pre-line;
}
@media (max-width: 699px) {
  header {
    gap: 12px;
    margin: 4px 12px 0;
  }
  p {
    font-size: 12px;
    line-height: 15px;
    white-space: normal;
  }
}
@media (max-height: 499px) {
  header {
    margin: 8px var(--switch, 8px) 0 8px;
  }
  p {
    font-size: 12px;
    line-height: 15px;
  }
}
@container (max-width: 440px) {
  p {
    font-size: 12px;
    line-height: 15px;
    white-space: normal;
  }
}
@container (max-width: 330px) {
  p {
    display: none;
  }
}
</style>
