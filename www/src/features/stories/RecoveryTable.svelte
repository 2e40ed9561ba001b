<script lang="ts">
/** What a recovering server has found on its disk, beside what it expected. */
import type { RecoveryView } from '../../engine/core';

let { table }: { table: RecoveryView['phases'][number]['table'] } = $props();
</script>

<table>
  <thead>
    <tr>
      <td></td>
      <th>on its disk</th>
      <th>expected</th>
    </tr>
  </thead>
  <tbody>
    {#each table as { what, found, expected, differs }, row (row)}
      <tr class={{ differs }}>
        <th scope="row">{what}</th>
        <td>{found}</td>
        <td>{expected}</td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
table {
  font-size: 14px;
  line-height: 1.4;
  overflow-wrap: normal;
  width: calc(100% + 16px);
  margin: 0 -8px;
  border-collapse: separate;
  border-spacing: 0;
}
th,
td {
  padding: 4px 8px;
  border: 0;
  font-weight: 400;
  text-align: left;
  vertical-align: top;
}
th {
  color: var(--soft);
  white-space: nowrap;
}
thead th {
  font-size: 13px;
}
.differs > * {
  background: color-mix(in srgb, var(--warn) 12%, transparent);
}
.differs > :first-child {
  border-radius: 5px 0 0 5px;
}
.differs > :last-child {
  border-radius: 0 5px 5px 0;
}
.differs td {
  font-weight: 600;
}
.differs td:first-of-type {
  color: var(--warn);
}
</style>
