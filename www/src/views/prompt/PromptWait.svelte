<script lang="ts">
/**
 * The note below a prompt's lines that says what the client waits for, with buttons that end the
 * wait.
 */
import Play from '@lucide/svelte/icons/play';
import { formatTime } from '../../drawing/format';
import type { ClientView } from '../../engine/core';
import { getPage } from '../../state/context';
import { PLAY_BUTTON } from '../../state/lessons/conditions';
import type { Terminal } from '../../state/prompt/terminal.svelte';

let { terminal, client }: { terminal: Terminal; client: ClientView } = $props();
const { session, prompt, lessons } = getPage();

/** The command that was sent and has no reply yet. */
const open = $derived(terminal.state?.open);
const server = $derived(session.shown.nodes.find(({ id }) => id === terminal.state?.server));
const waits: string = $derived(server ? `Waits at n${server.id}` : 'Waits');
/** Why the client's server can't answer now, or an empty string. */
const obstacle = $derived.by((): string => {
  if (server === undefined) return '';
  if (server.paused) return `n${server.id} is paused.`;
  return server.role === 'leader' || server.leader ? '' : `n${server.id} knows no leader.`;
});
/** Why a request is sent again and again, or an empty string. */
const retryReason = $derived.by((): string => {
  if (client.attempts < 2) return '';
  const asked = session.shown.nodes.find(({ id }) => id === client.readsFrom);
  if (asked === undefined) return session.shown.leader ? '' : 'No server leads.';
  if (asked.status !== 'up') return `n${asked.id} is down.`;
  return asked.role === 'leader' || asked.leader ? '' : `n${asked.id} reaches no leader.`;
});
</script>

{#snippet skip(name: string, tip: string)}
  <button class="quiet" data-tip={tip} onclick={() => prompt.skip(terminal.client)}>{name}</button>
{/snippet}

{#snippet close(name: string)}
  <button class="quiet" data-tip="Closes the connection" onclick={() => terminal.close()}>
    {name}
  </button>
{/snippet}

{#if open?.waitsFor === 'server'}
  <div>
    <p class="soft small" data-waiting>
      {open.input} waits until
      {terminal.state?.seeksLeader ? 'Sentinel names a running server' : 'the client has moved'}.
    </p>
    {@render skip('Skip', 'Goes to the moment at which it is sent')}
    {@render close('Stop waiting')}
  </div>
{:else if open?.waitsFor === 'reply'}
  <div>
    <p class="soft small" data-waiting>Waiting for the answer. {obstacle}</p>
    {@render skip('Skip', 'Goes to the answer at once')}
    {#if obstacle}
      {@render close('Stop waiting')}
    {/if}
  </div>
{:else if open}
  <div>
    <p class="soft small" data-waiting>
      {waits} for an element, since {formatTime(open.sent)}. {obstacle}
    </p>
    {@render close('Stop waiting')}
    {#if open.waitsFor === 'elementOrTimeout'}
      {@render skip('Skip', 'Goes to the answer, or two minutes ahead')}
    {/if}
  </div>
{:else if terminal.awaitsRequest}
  <div>
    <p class="soft small" data-waiting>
      Waiting for the answer{client.attempts > 1 ? `, attempt ${client.attempts}` : ''}.
      {retryReason}
    </p>
    {#if !session.playback.playing}
      <button
        class={lessons.leadsTo(PLAY_BUTTON, true) ? 'solid' : 'quiet'}
        data-paused
        onclick={() => session.playback.togglePlay()}
      >
        <Play /> {retryReason ? 'Resume run' : 'Play to get the answer'}
      </button>
    {/if}
  </div>
{:else if terminal.state?.isSubscribed}
  <div>
    <p class="soft small" data-waiting>{waits} for messages. {obstacle}</p>
    {@render close('Stop listening')}
  </div>
{/if}

<style>
div {
  display: flex;
  flex-wrap: wrap;
  gap: 6px;
}
p {
  width: 100%;
}
button {
  height: var(--small);
  padding: 0 8px;
  font-size: 13px;
}
</style>
