<script lang="ts">
/** The choice of the server and of the kind of read, for the command in the command line. */
import { getPage } from '../../state/context';
import { READ_PATHS } from '../../state/prompt/draft';

/** With `isBrief`, only screen readers get the labels. */
let { isBrief }: { isBrief: boolean } = $props();
const { session, commandLine } = getPage();

const { node, path = 'quorum' } = $derived(commandLine.readOptions);
</script>

<div>
  <label class="labeled">
    <span class={{ 'visually-hidden': isBrief }}>Server to ask</span>
    <select
      disabled={path === 'log'}
      bind:value={() => node ?? 0, (id) => commandLine.change({ node: id })}
    >
      <option value={0}>{path === 'log' ? 'the leader' : 'any server'}</option>
      {#each session.shown.nodes as { id } (id)}
        <option value={id}>
          {id === session.shown.leader?.id ? `n${id}, the leader` : `n${id}`}
        </option>
      {/each}
    </select>
  </label>
  <label class="labeled">
    <span class={{ 'visually-hidden': isBrief }}>Kind of read</span>
    <select bind:value={() => path, (chosen) => commandLine.change({ path: chosen })}>
      {#each READ_PATHS as [value, name] (value)}
        <option {value}>{name}</option>
      {/each}
    </select>
  </label>
</div>

<style>
div {
  position: relative;
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: 8px;
}
.labeled {
  gap: 2px;
}
select {
  padding-inline: 10px 28px;
  background-position: right 6px center;
}
select:disabled {
  color: var(--soft);
}
</style>
