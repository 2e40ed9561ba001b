<script lang="ts">
/**
 * A table of the leader's shadow caches, which count the misses that other eviction parameters
 * would cause. It appears in the section Cache. The first row is the baseline. The one in use
 * follows, and then those with the fewest misses.
 */
import { getPage } from '../../state/context';

const { session } = getPage();

const shown = $derived.by(() => {
  const [baseline, ...others] = session.shown.stage?.shadows ?? [];
  others.sort((a, b) => Number(b.isUsed) - Number(a.isUsed) || a.missPercent - b.missPercent);
  return baseline === undefined ? [] : [baseline, ...others];
});
</script>

{#if shown.length > 0}
  <table aria-label="Shadow caches">
    <thead>
      <tr>
        <th scope="col">Shadow cache</th>
        <th scope="col">Misses</th>
      </tr>
    </thead>
    <tbody>
      {#each shown as { parameters, missPercent, isUsed } (parameters)}
        <tr class={{ used: isUsed }}>
          <td>{parameters}{isUsed ? ' (in use)' : ''}</td>
          <td>{missPercent}%</td>
        </tr>
      {/each}
    </tbody>
  </table>
{/if}

<style>
table {
  width: 100%;
  border-collapse: collapse;
  font-size: 13px;
}
th,
td {
  padding: 3px 0;
  border-bottom: 1px solid var(--line);
  text-align: left;
  white-space: normal;
}
tr > :last-child {
  padding-left: 12px;
  text-align: right;
  white-space: nowrap;
  font-variant-numeric: tabular-nums;
}
.used {
  font-weight: 600;
}
</style>
