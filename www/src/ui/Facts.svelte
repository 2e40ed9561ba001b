<script lang="ts">
/**
 * A list of names and values in a card, one pair in each row. Rows without a value are left out.
 */

let { rows }: { rows: readonly (readonly [name: string, value: string | number | undefined])[] } =
  $props();
</script>

<dl>
  {#each rows.filter(([, value]) => value !== undefined && value !== '') as [name, value] (name)}
    <dt>{name}</dt>
    <dd>{value}</dd>
  {/each}
</dl>

<style>
dl {
  display: grid;
  grid-template-columns: auto 1fr;
  gap: 7px 16px;
  font-size: 14px;
}
dt {
  color: var(--soft);
}
dd {
  text-align: right;
  font-weight: 500;
  font-variant-numeric: normal;
  overflow-wrap: anywhere;
}
</style>
