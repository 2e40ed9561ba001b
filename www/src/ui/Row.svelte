<script lang="ts">
/** A full-width button with a name and a value, which opens a section of a server's card. */
import ChevronRight from '@lucide/svelte/icons/chevron-right';

let { name, value = '', onclick }: { name: string; value?: string; onclick: () => void } = $props();
</script>

<button {onclick}>
  {name}
  <span class="says">{value}</span>
  <ChevronRight />
</button>

<style>
button {
  width: 100%;
  height: max(40px, var(--target));
  padding: 0 10px;
}
.says {
  flex: 1;
  min-width: 0;
  overflow: hidden;
  font-size: 14px;
  text-align: right;
  text-overflow: ellipsis;
  color: var(--soft);
}
button :global(svg) {
  color: var(--soft);
}
</style>
