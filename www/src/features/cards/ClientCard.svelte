<script lang="ts">
/**
 * The card of a selected client, with tabs for its Redis prompt, a form for one request, and the
 * workload.
 */
import Play from '@lucide/svelte/icons/play';
import { untrack } from 'svelte';
import type { ClientView, Operation } from '../../engine/core';
import { getPage } from '../../state/context';
import { commandLine } from '../../state/lessons/command-line';
import { PLAY_BUTTON, SEND_BUTTON } from '../../state/lessons/conditions';
import Facts from '../../ui/Facts.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import Prompt from '../../views/prompt/Prompt.svelte';
import RequestForm from './RequestForm.svelte';
import Workload from './Workload.svelte';

let { client }: { client: ClientView } = $props();
const { session, panel, lessons } = getPage();

const TABS = [
  ['command', 'Command'],
  ['request', 'Request'],
  ['workload', 'Workload'],
] as const;

/** The request that the lesson wants this client to send, if any. */
const wanted = $derived(lessons.requestTo(client.id));
/**
 * The tab that opens first: the prompt, unless it can't do what a lesson asks for or an exercise
 * allows.
 */
const firstTab = untrack((): (typeof TABS)[number][0] => {
  if (wanted?.do === 'write') return 'workload';
  const allowed = session.shown.exercise?.file.exercise.allow ?? [];
  const allows = (...verbs: string[]): boolean => verbs.some((verb) => allowed.includes(verb));
  const needsRequest =
    lessons.lesson?.needsRequests ||
    (wanted && !commandLine(wanted)) ||
    (allows('put', 'get') && !allows('send', 'redis'));
  return needsRequest ? 'request' : 'command';
});
const shown = $derived(panel.clientTab ?? firstTab);
/**
 * The key that was written last on any server. Each cache reports its own as `[log index, key]`.
 */
const lastWritten = $derived(
  session.shown.details
    .flatMap(({ cache }) => (cache?.lastWritten ? [cache.lastWritten] : []))
    .toSorted(([one], [other]) => other - one)[0]?.[1],
);
const open = $derived(client.current != null);
/** Whether a request is open while the run is paused, so that only Play brings its answer. */
const waits = $derived(open && !session.playback.playing);
/** Why a request is sent again and again. */
const reason = $derived.by(() => {
  if (client.attempts < 2) return undefined;
  const server = session.shown.nodes.find(({ id }) => id === client.readsFrom);
  if (server === undefined) return session.shown.leader ? undefined : 'no server leads';
  if (server.status !== 'up') return `n${server.id} is down`;
  return server.role === 'leader' || server.leader ? undefined : `n${server.id} reaches no leader`;
});
let answers: HTMLElement | undefined = $state();
/** The height of the answers, in pixels. */
let height = $state(0);
/** Whether the open request comes from this card. */
let sent = false;
const showAnswers = (): void => answers?.scrollIntoView({ block: 'nearest' });
async function send(operation: Operation): Promise<void> {
  await session.actions.act({ ...operation, client: client.id });
  sent = open;
  showAnswers();
}
// Keep the answers in view as they grow: after the first attempts, more lines tell why the request
// waits.
$effect(() => {
  if (!open) sent = false;
  else if (height > 0 && sent) showAnswers();
});
</script>

<PanelHeader title="c{client.id}" about={client.paused ? 'client, paused' : 'client'}>
  {#snippet beside()}
    <!-- Pausing doesn't stop the prompt's connection, so that tab has no such button. -->
    {#if client.session !== undefined && !client.paused && shown !== 'command'}
      <button
        class="quiet"
        data-tip="It stops until the cluster has closed its session, then it resumes"
        onclick={() => session.actions.act({ do: 'pause_client', client: client.id })}
      >
        Pause c{client.id}
      </button>
    {/if}
  {/snippet}
</PanelHeader>
<div class="choice" role="group" aria-label="What the client does">
  {#each TABS as [tab, name] (tab)}
    <button aria-pressed={shown === tab} onclick={() => (panel.clientTab = tab)}>
      {name}
    </button>
  {/each}
</div>
{#if shown === 'command'}
  <Prompt {client} wanted={commandLine(wanted)} />
{:else}
  <PanelBody label="c{client.id}">
    {#if shown === 'workload' && wanted?.do === 'write'}
      <p class="soft">c{client.id} writes one key after the other. Each write adds an entry.</p>
      <p>
        <button
          class={lessons.leadsTo(SEND_BUTTON, true) ? 'solid' : 'quiet'}
          data-send
          onclick={() => session.actions.act(wanted)}
        >
          Write {wanted.keys} keys
        </button>
      </p>
    {:else if shown === 'workload'}
      <Workload />
    {:else}
      {#await session.queue.library('requests') then verbs}
        <RequestForm
          owner="{session.shown.run} {client.id}"
          {verbs}
          {wanted}
          {lastWritten}
          servers={session.shown.nodes.map(({ id }) => [
            id,
            id === session.shown.leader?.id ? `n${id}, the leader` : `n${id}`,
          ])}
          waits={!lessons.leadsTo(SEND_BUTTON, !waits)}
          {send}
        />
      {/await}
      <div class="answers" bind:this={answers} bind:clientHeight={height}>
        <Facts
          rows={[
            ['Waiting for', client.current ?? 'nothing'],
            ['Attempts', client.current && client.attempts > 1 ? client.attempts : undefined],
            ['Reason', client.current ? reason : undefined],
            ['Queued', client.queued > 0 ? client.queued : undefined],
            ['Last answer', client.lastAnswer ?? 'none'],
          ]}
        />
        <!--
          The rows above come and go while time runs, which would move a button under the pointer. So the only button
          here is one that appears during a pause.
        -->
        {#if waits}
          <p>
            <button
              class={lessons.leadsTo(PLAY_BUTTON, true) ? 'solid' : 'quiet'}
              data-paused
              onclick={() => session.playback.togglePlay()}
            >
              <Play /> {reason && client.attempts > 1 ? 'Resume run' : 'Play to get the answer'}
            </button>
          </p>
        {/if}
      </div>
    {/if}
  </PanelBody>
{/if}

<style>
.choice {
  flex: none;
  margin: 10px 20px 6px;
}
.answers {
  scroll-margin-bottom: 20px;
  padding-top: 16px;
  border-top: 1px solid var(--line);
}
.answers p {
  margin-top: 12px;
}
</style>
