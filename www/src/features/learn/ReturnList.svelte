<script lang="ts" module>
export interface Entry {
  title: string;
  detail: string;
  open: () => unknown;
}
</script>

<script lang="ts">
/** A list on Home of things that the visitor can return to. Without any, it draws nothing. */
interface Props {
  label: string;
  /** What the entries are, in the plural. */
  noun: string;
  entries: readonly Entry[];
}
let { label, noun, entries }: Props = $props();

const FIRST = 3;
let showsAll = $state(false);
</script>

{#if entries.length > 0}
  <section aria-label={label}>
    <h3 class="soft small">{label}</h3>
    {#each showsAll ? entries : entries.slice(0, FIRST) as { title, detail, open }, at (at)}
      <button class="quiet" onclick={open}>
        <span>{title}</span>
        <small class="soft small">{detail}</small>
      </button>
    {/each}
    {#if entries.length > FIRST}
      <button class="soft" aria-expanded={showsAll} onclick={() => (showsAll = !showsAll)}>
        {showsAll ? `Fewer ${noun}` : `All ${entries.length} ${noun}`}
      </button>
    {/if}
  </section>
{/if}

<style>
section {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 8px;
  min-width: 0;
}
h3 {
  flex-basis: 100%;
  font-weight: 400;
}
.quiet {
  display: grid;
  gap: 0;
  max-width: min(280px, 100%);
  height: auto;
  padding-block: 6px;
  text-align: left;
}
span {
  overflow: hidden;
  font-weight: 500;
  text-overflow: ellipsis;
}
</style>
