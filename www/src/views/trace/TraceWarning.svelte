<script lang="ts">
/**
 * A warning about a trace, in the caption or in Checks. Field names become code, and quotations
 * stay as they are.
 */

let { text }: { text: string } = $props();
// Split at quoted strings too, so that backticks inside one are not taken for code.
const parts = $derived(text.split(/("(?:\\.|[^"\\])*"|`\w+`)/));
</script>

<!-- biome-ignore format: white space would show -->
{#each parts as part, at (at)}{#if /^`\w+`$/.test(part)}<code>{part.slice(1, -1)}</code>{:else}{part}{/if}{/each}
