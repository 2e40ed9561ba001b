<script lang="ts">
/** The line above the view Logs with the clients that matter most, their commands and replies. */
import { withoutPadding } from '../../drawing/format';
import { getPage } from '../../state/context';

let { narrow }: { narrow: boolean } = $props();
const { session, story, subject } = getPage();
const { shown } = session;

const areStepsAboutServers = $derived(
  story.isOpen && !story.openSteps.some((step) => step.subject?.clients.length),
);
/** Those that the step names, or else those that have sent a command. */
const clients = $derived.by(() => {
  if (areStepsAboutServers || session.actions.actOnCluster) return [];
  const all = shown.stage?.clients ?? [];
  const active = all.filter(({ command }) => command !== '');
  const named = all.filter(({ id }) => subject.named?.clients.includes(id));
  // A run from custom logs is about its servers, until a client writes.
  const idle = shown.stage?.table ? [] : all.slice(0, 1);
  return ([named, active].find((list) => list.length > 0) ?? idle).slice(0, narrow ? 1 : 2);
});
</script>

{#if clients.length > 0}
  <div>
    {#each clients as { id, command, told, tone } (id)}
      <button
        class={['quiet', { marked: subject.marks.includes(`c${id}`) }]}
        data-client={id}
        onclick={() => session.select({ client: id })}
      >
        <b>c{id}</b>
        {#if command === ''}
          <span class="soft">Send a request</span>
        {:else}
          <span class="command" translate="no">{withoutPadding(command)}</span>
          <span class={['told', tone === 'plain' ? 'soft' : tone]}>{withoutPadding(told)}</span>
        {/if}
      </button>
    {/each}
  </div>
{/if}

<style>
div {
  display: flex;
  gap: 8px;
  padding: 4px 0 2px;
}
button.quiet {
  flex: 0 1 auto;
  min-width: 0;
  height: var(--small);
  gap: 8px;
  font-size: 14px;
  font-weight: 400;
}
span {
  overflow: hidden;
  text-overflow: ellipsis;
}
.told {
  flex: none;
  max-width: 12em;
}
.marked {
  outline: 2px solid var(--ink);
}
</style>
