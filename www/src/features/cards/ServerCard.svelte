<script lang="ts">
/**
 * The card of a selected server: buttons for faults, its main indexes, and a row that opens each
 * section.
 */
import Ellipsis from '@lucide/svelte/icons/ellipsis';
import RefreshCw from '@lucide/svelte/icons/refresh-cw';
import type { Component } from 'svelte';
import { clockText } from '../../drawing/clock';
import { entriesText } from '../../drawing/disk';
import { formatBytes, formatCount, formatDuration, roleWithTerm } from '../../drawing/format';
import type { DiskView, NodeDetail, NodeView } from '../../engine/core';
import { isRemoved, replaceServer } from '../../state/commands/cluster';
import { offersTimeout } from '../../state/commands/elections';
import { faultName, isIsolated, SERVER_FAULTS } from '../../state/commands/faults';
import { serverMenu } from '../../state/commands/menus';
import { getPage } from '../../state/context';
import { SECTION_NAMES, SECTIONS, type Section } from '../../state/panel-state.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import Row from '../../ui/Row.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import Cache from './Cache.svelte';
import Clock from './Clock.svelte';
import Disk from './Disk.svelte';
import Log from './Log.svelte';
import Members from './Members.svelte';
import Metrics from './Metrics.svelte';
import OtherServers from './OtherServers.svelte';
import Recovery from './Recovery.svelte';

let { node }: { node: NodeView } = $props();
const page = getPage();
const { session, panel, tool, lessons } = page;
const { shown } = session;

const VIEWS: Record<Section, Component<{ node: NodeView; detail: NodeDetail }>> = {
  others: OtherServers,
  log: Log,
  cache: Cache,
  disk: Disk,
  recovery: Recovery,
  members: Members,
  clock: Clock,
  metrics: Metrics,
};
const up = $derived(node.status === 'up');
const detail = $derived(shown.details.find((candidate) => candidate.id === node.id));
const faultContext = $derived(shown.placeOf(node));
const mainFaults = SERVER_FAULTS.filter(({ id }) => ['crash', 'pause', 'isolate'].includes(id));

const timeLeft = (until = 0): string | undefined =>
  until > shown.time ? formatDuration(until - shown.time) : undefined;
/** The numbers on the card, each as its name, value, explanation and whether it shows a bug. */
const numbers = $derived(
  (
    [
      ['Last entry', node.last, 'The index of the last entry in its log, on disk or not'],
      [
        'Stored',
        shown.isObserved ? undefined : node.durable,
        'The index of the last entry that is safely on its disk',
      ],
      ['Committed', node.commit, 'The index of the last entry that it knows to be committed'],
      [
        'Applied',
        node.applied,
        'The index of the last entry that it has applied to its cache',
        node.applied > node.commit,
      ],
      node.lease
        ? [
            'Lease',
            timeLeft(node.lease.until) ?? 'ended',
            'Until its lease ends, it can serve reads without asking a majority',
          ]
        : [
            'May vote in',
            node.standing === 'voter' ? timeLeft(node.stickiness?.until) : undefined,
            'Until then it refuses to vote, because it has just heard from a leader, or has just started',
          ],
    ] as const
  ).filter(([, value]) => value !== undefined),
);

function replicationSummary(): string {
  if (!up) return '';
  if (node.role !== 'leader') return node.leader ? `follows n${node.leader}` : 'no leader';

  const lagging = node.progress.find((follower) => follower.matched < node.last);
  if (!lagging) return 'all have everything';
  if (!lagging.answered) return `no answer from n${lagging.node}`;
  return `n${lagging.node} has ${lagging.matched}`;
}

function electionText(canWin: boolean): string {
  if (page.rules.inRun.vote !== '')
    return `By your rule, it ${canWin ? 'can' : "can't"} win an election.`;
  return `Its log is ${canWin ? 'new enough' : 'too old'} to win an election.`;
}

function diskSummary(disk: DiskView): string {
  if (faultContext.machine?.diskHangs) return 'hangs';
  if (disk.damage) return 'damaged';
  if (disk.unsyncedBytes === 0) return 'all stored';
  return node.durable < node.last ? `storing ${node.last}` : 'storing';
}

/** A short text for each section. */
const values = $derived.by((): Partial<Record<Section, string>> => {
  const voters = (up ? node : shown.leader)?.membership.voters.length;
  const disk = detail?.disk;
  return {
    others: replicationSummary(),
    log: entriesText(node, detail),
    cache: formatCount(node.keys, 'key'),
    disk: disk ? `${formatBytes(disk.used)}, ${diskSummary(disk)}` : '',
    recovery: detail?.start.summary ?? '',
    members: voters ? formatCount(voters, 'voter') : '',
    clock: clockText(node.clock, shown.time),
    metrics: '',
  };
});
/**
 * The sections to offer. A server that is down has no cache and no metrics, and an observed one
 * has only its log and its cache.
 */
const rows = $derived.by((): readonly Section[] => {
  if (shown.isObserved) return up ? ['log', 'cache'] : [];
  return SECTIONS.filter((id) => up || !['cache', 'metrics'].includes(id));
});
const View = $derived(
  panel.section && (!shown.isObserved || rows.includes(panel.section))
    ? VIEWS[panel.section]
    : undefined,
);
</script>

<PanelHeader
  title="n{node.id}"
  about={View && panel.section
    ? SECTION_NAMES[panel.section].name
    : roleWithTerm(node, shown.time, shown.stage)}
/>
<!-- Each section begins at its top. -->
{#key panel.section}
  <PanelBody label="n{node.id}">
    {#if View && detail}
      <View {node} {detail} />
    {:else if View}
      <p class="soft">Press Play to start.</p>
    {:else}
      {#if !shown.isReplay || session.actions.actOnCluster}
        <div class="actions">
          {#each mainFaults as fault (fault.id)}
            {const Icon = $derived(fault.icon)}
            {const name = $derived(faultName(fault, faultContext))}
            <button
              class={fault.id === 'crash' && !up && !lessons.lesson ? 'solid' : 'quiet'}
              disabled={!up && fault.id === 'pause'}
              data-fault={fault.id}
              data-tip={up ? fault.tip : undefined}
              data-experiment
              onclick={() => tool.useOnServer(fault, node, '')}
            >
              <Icon />
              {fault.id === 'isolate' && isIsolated(faultContext) ? 'Heal' : name}
            </button>
          {/each}
          <button
            class="quiet"
            aria-haspopup="menu"
            onclick={(event) =>
              page.toggleMenu(
                event.currentTarget,
                `n${node.id}`,
                serverMenu(page, node, { isWhole: true }),
              )}
          >
            <Ellipsis />
            More
          </button>
        </div>
      {/if}
      {#if node.failure}
        <p class="bad" data-failure>{node.failure}</p>
      {/if}
      {#if !up && shown.leader && !shown.isReplay && !lessons.lesson && !isRemoved(session, node)}
        <p>
          <button class="quiet" onclick={() => replaceServer(session, node)}>
            <RefreshCw /> Replace with a new server
          </button>
        </p>
      {/if}
      {#if faultContext.machine?.isNewEnough != null}
        <p>
          {electionText(faultContext.machine.isNewEnough)}
        </p>
      {/if}
      {#if faultContext.machine?.isTimeoutOrdered}
        <p class="soft">n{node.id} will time out when its promise to its leader ends.</p>
      {:else if offersTimeout(session, node)}
        <p>
          <button
            class="quiet"
            onclick={() => session.actions.act({ do: 'time_out', node: node.id })}
          >
            Time out
          </button>
        </p>
      {/if}
      {#if faultContext.machine?.catchUp}
        <p class="num">{faultContext.machine.catchUp.sentence}</p>
      {/if}
      {#if node.startCheck}
        <p data-start-check>{node.startCheck.sentence}</p>
      {/if}
      {#if faultContext.machine?.isThrottled}
        <p class="soft">n{node.id} is throttled: it runs and pauses in turn.</p>
      {/if}
      {#each faultContext.machine?.hangingParts ?? [] as part (part)}
        <p class="soft">n{node.id}'s {part} hang.</p>
      {/each}
      {#if faultContext.machine?.messageLimit}
        <p class="soft">
          A message above {formatBytes(faultContext.machine.messageLimit)} stalls its connection.
        </p>
      {/if}
      {#if up}
        <dl class="numbers">
          {#each numbers as [name, value, hint, isWrong] (name)}
            <div data-tip={hint}>
              <dd class={{ bad: isWrong }}>{value}</dd>
              <dt>{name}</dt>
            </div>
          {/each}
        </dl>
      {/if}
      <div class="rows">
        {#each rows as id (id)}
          <Row
            name={SECTION_NAMES[id].name}
            value={values[id] ?? ''}
            onclick={() => {
              panel.section = id;
              // The section Log opens at the last committed entry, which offers "Why is it
              // committed?".
              panel.entry = node.commit;
            }}
          />
        {/each}
      </div>
    {/if}
  </PanelBody>
{/key}

<style>
.actions {
  display: grid;
  grid-template-columns: repeat(4, 1fr);
  gap: 6px;
}
.actions button {
  flex-direction: column;
  justify-content: center;
  gap: 5px;
  height: 60px;
  padding: 0;
  font-size: 13px;
}
.numbers {
  display: grid;
  grid-auto-flow: column;
  grid-auto-columns: auto;
  gap: 8px;
  margin-inline: -12px;
  font-size: 12px;
  text-align: center;
}
.numbers div {
  display: grid;
  align-content: start;
}
.numbers div:first-child {
  white-space: nowrap;
}
dt {
  line-height: 1.25;
  color: var(--soft);
}
dd {
  font-size: 17px;
  font-weight: 600;
  line-height: 1.3;
  white-space: nowrap;
}
.rows {
  margin: 0 -10px;
}
</style>
