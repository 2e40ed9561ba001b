<script lang="ts">
/** A warning about a trace. The names of fields become code, and what it quotes from the trace stays as it is. */
let { text }: { text: string } = $props();
const parts = $derived(text.split(/("(?:\\.|[^"\\])*"|`\w+`)/));
</script>

<!-- biome-ignore format: white space would show -->
{#each parts as part, at (at)}{#if /^`\w+`$/.test(part)}<code>{part.slice(1, -1)}</code>{:else}{part}{/if}{/each}
