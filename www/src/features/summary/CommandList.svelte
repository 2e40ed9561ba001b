<script lang="ts">
/**
 * The view Requests as a table, for a recording or an incident: the commands around the moment
 * shown, or the slowest. Those that a search finds are in the order of the log.
 */
import ArrowDown from '@lucide/svelte/icons/arrow-down';
import KeyRound from '@lucide/svelte/icons/key-round';
import X from '@lucide/svelte/icons/x';
import { tick, untrack } from 'svelte';
import {
  formatDuration,
  formatTime,
  shorten,
  withoutPadding,
  withThousands,
} from '../../drawing/format';
import type { SentList, SentQuery } from '../../engine/core';
import { getPage } from '../../state/context';
import { ALL_COMMANDS } from '../../state/incidents.svelte';
import { REPLACED } from '../../state/session/replaced';
import Progress from '../../views/Progress.svelte';
import Phrases from './Phrases.svelte';

const { session, incidents, keys } = getPage();

const query = $derived(incidents.filter?.query ?? ALL_COMMANDS);
const name = $derived(incidents.filter?.name);
let list: SentList | undefined = $state.raw();
let rows: HTMLElement | undefined = $state();
let chosen: number | undefined = $state();
const current = $derived(
  list?.rows.find(({ id, time }) => id === chosen && time === session.shown.time) ??
    (query.slowestFirst || query.skip !== undefined
      ? undefined
      : list?.rows.findLast(({ time }) => time <= session.shown.time)),
);

async function read(): Promise<void> {
  const requested = query;
  const found = await session.queue.ask('sent', requested);
  if (found === REPLACED || requested !== query) return;
  list = found;
  await tick();
  const row = rows?.querySelector<HTMLElement>('[aria-current="true"]');
  if (row && rows) rows.scrollTop = row.offsetTop - rows.clientHeight / 2;
}

incidents.follow(read);
$effect(() => {
  void query;
  untrack(() => {
    rows?.scrollTo(0, 0);
    void read();
  });
});
// Fetch the rows around a new moment, unless it is that of a listed row, so that a click moves no
// rows.
$effect(() => {
  const { time } = session.shown;
  const { moving } = session.playback;
  if (!moving)
    untrack(() => {
      const isListed = list?.rows.some((row) => row.time === time);
      if (!isListed) void read();
    });
});

function change(changes: Partial<SentQuery>): void {
  incidents.list({ ...query, skip: undefined, ...changes }, name);
}
</script>

{#snippet sorter(title: string, slowestFirst: boolean)}
  {const order = $derived(slowestFirst ? 'descending' : 'ascending')}
  {const sorts = $derived(query.slowestFirst === slowestFirst)}
  <th scope="col" class={slowestFirst ? 'took' : 'time'} aria-sort={sorts ? order : undefined}>
    <button class="link" onclick={() => change({ slowestFirst })}>
      {title}
      {#if sorts}
        <ArrowDown />
      {/if}
    </button>
  </th>
{/snippet}

<section aria-label="Requests">
  <header class="row">
    <input
      type="search"
      aria-label="Find a key, a value or a connection"
      placeholder="Find a key, a value or a connection"
      spellcheck="false"
      value={query.text}
      oninput={(event) => change({ text: event.currentTarget.value })}
    >
    {#if name !== undefined}
      <button class="quiet" data-tip="Show all commands" onclick={() => incidents.list({})}>
        {shorten(name, 40)} <X />
      </button>
    {/if}
    {#if !session.shown.isReplay}
      <button class="quiet" onclick={() => (incidents.filter = undefined)}>As a chart</button>
    {/if}
  </header>
  {#if list === undefined || incidents.isLoading}
    <Progress />
  {:else if list.total === 0}
    <p class="none soft">
      {query.text === ''
        ? 'No client has sent a command.'
        : `No command or reply has "${query.text}".`}
    </p>
  {:else}
    {const { skipped, total, whereabouts } = $derived(list)}
    {#if whereabouts.length > 0}
      <div class="whereabouts"><Phrases phrases={whereabouts} /></div>
    {/if}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <div class="rows" role="region" aria-label="List of requests" tabindex="0" bind:this={rows}>
      <table>
        <thead>
          <tr>
            {@render sorter('Time', false)}
            <th scope="col" class="sender">Connection</th>
            <th scope="col" class="command">Command</th>
            <th scope="col" class="reply">Reply</th>
            {@render sorter('Duration', true)}
          </tr>
        </thead>
        <tbody>
          {#each list.rows as row (row.id)}
            {const { key, sender, connection } = $derived(row)}
            <tr aria-current={row === current}>
              <td class="time num soft">
                {formatTime(row.time)}
                {#if row.blocks && row.took >= 1_000 && query.text !== ''}
                  <!--
                    A blocking command shows its end, because it may have got what a later command
                    added.
                  -->
                  <p class="small">to {formatTime(row.time + row.took)}</p>
                {/if}
              </td>
              <td class="sender">
                <button
                  class="link"
                  translate="no"
                  data-tip="Only this connection"
                  onclick={() => incidents.list({ connection }, sender)}
                >
                  {shorten(sender, 40)}
                </button>
                {#if row.server != null}
                  <span class="soft small">at&nbsp;n{row.server}</span>
                {/if}
              </td>
              <td class="command">
                <button
                  class="link"
                  translate="no"
                  onclick={() => {
                    chosen = row.id;
                    void incidents.showCommand(sender, row);
                  }}
                >
                  {withoutPadding(row.command)}
                </button>
                {#if key}
                  <button
                    class="link key soft"
                    aria-label="Follow the key {key.name}"
                    data-tip="Follow the key {key.name}"
                    onclick={() => {
                      keys.follow(key);
                      void incidents.showCommand(sender, row);
                    }}
                  >
                    <KeyRound />
                  </button>
                {/if}
                {#each row.calls as call, at (at)}
                  <p class="call soft small" translate="no">{call}</p>
                {/each}
              </td>
              <td class={['reply', { warn: row.tone === 'warn' }]}>
                <span translate="no">{withoutPadding(row.reply)}</span>
                <span class={['outcome small', { soft: row.tone !== 'warn' }]}>{row.outcome}</span>
              </td>
              <td
                class={['took num', { soft: row.blocks }]}
                data-tip={row.blocks ? 'Its client has asked to wait' : undefined}
              >
                {formatDuration(row.took)}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
    {#if total > list.rows.length}
      <footer class="row small">
        <span class="soft num grow"
          >{withThousands(skipped + 1)} to {withThousands(skipped + list.rows.length)} of
          {withThousands(total)}</span
        >
        <button
          disabled={skipped === 0}
          onclick={() => change({ skip: Math.max(0, skipped - query.limit) })}
        >
          {query.slowestFirst ? 'Slower' : 'Earlier'}
        </button>
        <button
          disabled={skipped + query.limit >= total}
          onclick={() => change({ skip: skipped + query.limit })}
        >
          {query.slowestFirst ? 'Faster' : 'Later'}
        </button>
      </footer>
    {/if}
  {/if}
</section>

<style>
section {
  display: flex;
  flex: 1;
  flex-direction: column;
  min-height: 0;
  container-type: inline-size;
}
header {
  margin: 16px var(--switch, 8px) 8px 16px;
}
input {
  flex: 0 1 320px;
}
.none {
  margin: auto;
  padding: 16px;
  overflow-wrap: anywhere;
}
.whereabouts {
  margin: 4px 24px 8px;
}
.rows {
  position: relative;
  margin: 0 16px;
  overflow: auto;
}
footer {
  margin: 0 16px 0 24px;
}
table {
  table-layout: fixed;
}
thead {
  position: sticky;
  top: 0;
  background: var(--stage);
}
th,
td {
  padding: 5px 8px;
  line-height: 24px;
}
tr[aria-current="true"] {
  background: var(--hover);
}
.link {
  gap: 4px;
  min-width: 24px;
  text-align: left;
  vertical-align: top;
  white-space: pre-wrap;
}
td .link:not(:hover) {
  text-decoration: none;
}
.link :global(.lucide) {
  width: 14px;
  height: 24px;
}
.command > .link:first-child {
  max-width: calc(100% - 30px);
}
.key {
  justify-content: center;
}
.time {
  width: 124px;
  white-space: nowrap;
}
.sender {
  width: 19%;
}
.reply {
  width: 27%;
}
.took {
  width: 96px;
  text-align: right;
  white-space: nowrap;
}
.outcome {
  display: inline-block;
  margin-left: 4px;
}
.call {
  padding-left: 10px;
  border-left: 2px solid var(--line);
  line-height: 1.5;
}
.warn {
  color: var(--warn);
}
@container (max-width: 700px) {
  table,
  thead,
  tbody {
    display: block;
  }
  tr {
    display: grid;
    grid-template-columns: auto 1fr auto;
    padding: 5px 0;
    border-bottom: 1px solid var(--line);
  }
  tr > :is(th, td):nth-child(n) {
    width: auto;
    padding: 0 4px;
    border: 0;
  }
  .took {
    grid-area: 1 / 3;
  }
  .command,
  .reply {
    grid-column: 1 / -1;
  }
  td.command > .link {
    font-weight: 600;
  }
  th:is(.sender, .command, .reply) {
    display: none;
  }
}
@media (max-width: 699px) {
  header {
    margin: 4px 12px;
  }
  input {
    flex: 1 1 100%;
  }
  .whereabouts {
    margin: 4px 12px;
  }
  .rows {
    margin: 0 8px;
  }
}
</style>
