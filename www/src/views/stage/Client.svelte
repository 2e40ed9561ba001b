<script lang="ts">
import { shorten } from '../../drawing/format';
import { CARD, type Point, type StageLayout } from '../../drawing/geometry';
/**
 * A client on the stage. Depending on the room, it is a card with its last command, a box, a name
 * or a dot.
 */
import type { ClientView, PromptState, StageClient } from '../../engine/core';
import { press } from '../../ui/press';
import ClientSays from './ClientSays.svelte';

interface Props {
  client: ClientView;
  prompt: PromptState | undefined;
  at: Point;
  size: StageLayout['clientSize'];
  /** The client's last command and its reply (`told`), as texts. */
  says: StageClient | undefined;
  /** Whether a client without a card shows its reply in place of its request. */
  showsReply: boolean;
  /** The color of a lock that another client holds too. */
  conflict: string | undefined;
  /** Whether a story's step talks about this client. */
  marked: boolean;
  /** Whether the step is about others. */
  muted: boolean;
  selected: boolean;
  /** Whether the button Send a request is shown below the client. */
  asks: boolean;
  /** Where the text of the pending request stands. */
  requestAt: 'above' | 'stacked' | 'beside' | 'below';
  tabindex: 0 | -1;
  onclick: () => void;
}
let {
  client,
  prompt,
  at,
  size,
  says,
  showsReply,
  conflict,
  marked,
  muted,
  selected,
  asks,
  requestAt,
  tabindex,
  onclick,
}: Props = $props();

const Y = { above: -39, stacked: -39, beside: 5, below: 48 } as const;
const command = $derived(prompt?.open?.input);
const awaited = $derived(command ?? client.current);
const from = $derived(!command && client.readsFrom ? [`from n${client.readsFrom}`] : []);
const letters = $derived(from.length > 0 || (command && requestAt !== 'above') ? 12 : 16);
const reply = $derived(showsReply && says?.command ? says.told : '');
const request = $derived([shorten(command ?? (says?.short || reply), letters), ...from]);
const repeats = $derived(client.current != null && client.attempts > 1);
/** Where a Redis client is connected. That of a recording has no connection to show. */
const whereabouts = $derived(
  prompt ? `, ${prompt.server ? `at n${prompt.server}` : 'no server'}` : '',
);
/** The client's kind or state in a word or a few, which stands with its name. */
const word = $derived.by((): string => {
  if (says?.kind === 'redis' && size === 'card') return `Redis client${whereabouts}`;
  if (prompt?.open && prompt.open.waitsFor !== 'reply') return 'waiting';
  if (prompt?.isSubscribed) return 'listening';
  if (client.paused) return 'paused';
  if (says?.lock) return 'has lock';
  if (says?.isResting && awaited == null) return 'idle';
  if (says?.isOfOldCluster) return size === 'card' ? 'client of the old cluster' : 'old';
  if (says?.kind === 'redis') return 'Redis';
  if (repeats) return `try ${client.attempts}`;
  return says?.kind === 'paper' && size === 'card' ? "paper's client" : 'client';
});
/** On phones, the server that is asked has a line of its own. */
const lines = $derived(
  requestAt === 'beside' || requestAt === 'stacked' ? request : [request.join(' ')],
);
</script>

<g
  class={['client', size, { selected: selected || marked, muted, waits: awaited != null }]}
  style:--conflict={conflict}
  data-tip={says?.command ? `${says.command}: ${says.told}` : undefined}
  transform="translate({at.x} {at.y})"
  role="button"
  {tabindex}
  aria-label="c{client.id}, client{awaited ? `, waiting for: ${awaited}` : ''}"
  aria-pressed={selected}
  data-client={client.id}
  {onclick}
  onkeydown={press(onclick)}
>
  {#if size === 'card'}
    {const { width, height } = $derived(CARD)}
    <rect
      class="focus"
      x={-width / 2 - 4}
      y={-height / 2 - 4}
      width={width + 8}
      height={height + 8}
      rx="16"
    />
    <rect class="box" x={-width / 2} y={-height / 2} {width} {height} rx="12" />
    {#if says}
      <ClientSays
        says={client.paused ? { ...says, told: 'is paused', waits: true } : says}
        {word}
      />
    {/if}
  {:else if size === 'full'}
    <rect class="focus" x="-40" y="-31" width="80" height="62" rx="20" />
    <rect class="box" x="-32" y="-23" width="64" height="46" rx="13" />
    <text class="name" y="-0.5">c{client.id}</text>
    <text class="word" y="14.5">{word}</text>
    <text
      class="over doing {requestAt}"
      y={Y[requestAt] - (lines.length - 1) * (requestAt === 'stacked' ? 16 : 8)}
    >
      {#each lines as line, at (at)}
        <tspan x={requestAt === 'beside' ? 50 : 0} dy={at * 16}>{line}</tspan>
      {/each}
    </text>
  {:else if size === 'name'}
    <rect class="focus" x="-26" y="-18" width="52" height="36" rx="13" />
    <rect class="box" x="-20" y="-12" width="40" height="24" rx="8" />
    <text class="name" y="5">c{client.id}</text>
  {:else}
    <circle class="focus" r="9" />
    <circle class="box" r="5" />
  {/if}
  {#if asks}
    <g class="send" transform="translate(0 {size === 'card' ? 57 : 46})">
      <rect x="-56" y="-15" width="112" height="30" rx="10" />
      <text y="4.8">Send a request</text>
    </g>
  {/if}
</g>

<style>
.client {
  cursor: pointer;
}
.client:focus {
  outline: none;
}
.focus {
  fill: transparent;
}
.selected .focus,
.client:focus-visible .focus {
  stroke: var(--ink);
  stroke-width: 2.5;
}
.box {
  fill: var(--card);
  stroke: var(--conflict, var(--soft));
  stroke-width: 1.6;
}
.muted {
  --ink: var(--soft);
  --good: var(--soft);
}
.muted .box {
  stroke: var(--conflict, var(--wire));
}
.dot.waits .box {
  fill: var(--soft);
}
text {
  text-anchor: middle;
  fill: var(--soft);
}
.name {
  font-size: 16px;
  font-weight: 600;
  fill: var(--ink);
}
.client.name .name {
  font-size: 13px;
}
.word {
  font-size: 12px;
}
.doing {
  font-size: 13px;
}
.beside {
  text-anchor: start;
}
.send rect {
  fill: var(--card);
  stroke: var(--line);
}
.client:hover .send rect {
  stroke: var(--faint);
}
.send text {
  font-size: 13px;
  font-weight: 500;
  fill: var(--ink);
}
</style>
