<script lang="ts">
import { diskFault } from '../../drawing/disk';
import { cutName, widthOf } from '../../drawing/fit-text';
import { nodeText, roleText } from '../../drawing/format';
import { badgeOf, CROWN, crownScale, type Point, termClass } from '../../drawing/geometry';
import type { DiskView, NodeView, StageServer, StageView } from '../../engine/core';
/**
 * A server on the stage: a circle in its term's color. Its ring is the election timer, and a crown
 * marks the leader.
 */
import { hasHangingDisk } from '../../state/commands/faults';
import { press } from '../../ui/press';
import FaultBadge from './FaultBadge.svelte';

interface Props {
  node: NodeView;
  name: string;
  /**
   * The fields that a trace reports of its servers, which have no timers. It is undefined in other
   * runs.
   */
  reported: readonly string[] | undefined;
  /** Whether the run is an observed recording, whose servers have no timers either. */
  isObserved: boolean;
  disk: DiskView | undefined;
  /** The faults of the server's machine, and its progress in catching up. */
  machine: StageServer | undefined;
  /** What a lesson says about this server. */
  note: string | undefined;
  at: Point;
  radius: number;
  time: number;
  stage: StageView | undefined;
  selected: boolean;
  /** Whether the server is chosen for one side of a partition, or a story talks about it. */
  marked: boolean;
  /** Whether the step is about other servers. */
  muted: boolean;
  /** Whether the server is reading its disk, and has not decided yet what to start with. */
  recovering: boolean;
  /** Whether alerts are shown. They would distract from the steps of a recovery or a story. */
  showsAlerts: boolean;
  /** Whether a pre-candidate is called a follower, because the text doesn't explain that term. */
  hidesPreVote: boolean;
  /** Whether it begins a row of the view Logs, which writes its role and term beside it. */
  inRow?: boolean;
  tabindex: 0 | -1;
  onclick: () => void;
}
let {
  node,
  name,
  reported,
  isObserved,
  disk,
  machine,
  note,
  at,
  radius,
  time,
  stage,
  selected,
  marked,
  muted,
  recovering,
  showsAlerts,
  hidesPreVote,
  inRow = false,
  tabindex,
  onclick,
}: Props = $props();

/**
 * The radius that each kind of role needs to be written out. Smaller circles show the name alone.
 */
const MIN_ROLE_RADIUS = { short: 28, long: 34, candidate: 46 };

const up = $derived(node.status === 'up' && !recovering);
const status = $derived.by(() => {
  if (recovering) return 'recovering';
  return up ? node.role : node.status;
});
const leads = $derived(up && node.role === 'leader');
const voter = $derived(node.standing === 'voter' || leads);
const votes = $derived(up && !leads && !inRow ? node.votes : undefined);
const big = $derived(radius > 40);
const crown = $derived(crownScale(radius));
const focusGap = $derived.by(() => {
  if (inRow) return 7;
  return leads ? 28 * crown : 16;
});
const badge = $derived(badgeOf(radius));
/** The badges of a tiny server stand off its edge, so that they don't cover its name. */
const rim = $derived(Math.max(radius, 26));
const ringWidth = $derived.by(() => {
  if (inRow) return Math.max(2.5, radius / 6);
  return votes ? 9 : 6;
});
/** The word for the server's state. It is empty if a trace doesn't report roles. */
const role = $derived.by(() => {
  if (recovering) return 'recovering';
  if (up && reported && !reported.includes('role')) return '';
  const isFollower = hidesPreVote && node.role === 'preCandidate';
  return roleText(isFollower ? { ...node, role: 'follower' } : node, time, stage);
});
const hasLongRole = $derived(role.length > 9);
/** The role as lines: a long one takes two in a small circle. */
const roleLines = $derived(
  hasLongRole && radius < 50 && !votes ? role.replace(/ |(?<=-)/, '\n').split('\n') : [role],
);
const raised = $derived(roleLines.length > 1 ? radius * 0.17 : 0);
const minRoleRadius = $derived.by(() => {
  if (votes) return MIN_ROLE_RADIUS.candidate;
  return hasLongRole ? MIN_ROLE_RADIUS.long : MIN_ROLE_RADIUS.short;
});
/** The letter spacing that fits a long role into one line. */
const roleSpacing = $derived.by(() => {
  if (!hasLongRole || raised) return undefined;
  return radius < 50 ? '-0.06em' : '-0.03em';
});
const nameY = $derived.by(() => {
  if (inRow) return nameSize * 0.36;
  if (votes) return -radius * 0.12;
  if (radius < 20) return 4;
  return (big ? 1 : 0) - raised;
});

const share = (part: number, whole: number): number =>
  Math.max(0, Math.min(1, part / Math.max(1, whole)));
const timer = $derived(up && voter && !leads ? node.timer : undefined);
/**
 * The share of the election timer that is left. It is rounded to about a pixel, to avoid a redraw
 * in each frame. Without a timer, the ring is full in a trace, in an observed recording or while
 * timers are held, and otherwise empty.
 */
const timerLeft = $derived(
  timer
    ? Math.round(share(timer.firesAt - time, timer.firesAt - timer.setAt) * 300) / 300
    : Number(reported !== undefined || isObserved || stage?.areTimersHeld === true),
);
/** The width for the name. A long name is first made smaller, and then cut. */
const nameRoom = $derived(radius * 1.6);
const nameSize = $derived(
  Math.max(12, Math.min(radius * (inRow ? 0.75 : 0.47), nameRoom / widthOf(name, 1.05))),
);
const lease = $derived(
  leads && selected && node.lease ? share(node.lease.until - time, node.lease.length) : 0,
);
/** One dot per voter: a vote, a refusal, or no answer yet. */
const dots = $derived.by(() => {
  if (!votes) return [];
  const { voters, outgoing } = node.membership;
  const allVoters = [...new Set([...voters, ...outgoing])].sort((a, b) => a - b);
  const distance = Math.min(big ? 15 : 11, (radius * 1.3) / allVoters.length);
  const voteOf = (id: number): 'yes' | 'no' | 'open' => {
    if (votes.granted.includes(id)) return 'yes';
    return votes.refused.includes(id) ? 'no' : 'open';
  };
  return allVoters.map((id, index) => ({
    id,
    x: (index - (allVoters.length - 1) / 2) * distance,
    vote: voteOf(id),
  }));
});
const speed = $derived.by(() => {
  if (node.paused) return 'paused';
  return node.slowness > 1 || machine?.isThrottled ? 'slow' : undefined;
});
const faults = $derived.by(() => {
  const { driftPpm } = node.clock;
  const drift = driftPpm > 0 ? 'fast' : 'slow';
  const words = [
    ['disk', hasHangingDisk(machine) ? 'hangs' : disk && diskFault(disk)],
    ['messages', machine?.messageLimit ? 'limited' : undefined],
    ['clock', driftPpm === 0 ? undefined : drift],
  ] as const;
  return words.flatMap(([part, word]) => (word === undefined ? [] : [{ part, word }]));
});
const label = $derived(
  [
    nodeText(node, time, stage, name),
    ...faults.map(({ part, word }) => `${part} ${word}`),
    machine?.isThrottled ? 'throttled' : [],
    machine?.catchUp?.text ?? [],
    note ?? [],
  ]
    .flat()
    .join(', '),
);
const alert = $derived(up && showsAlerts ? node.alerts[0] : undefined);
</script>

<g
  class={[
    'server',
    termClass(node.term),
    { down: !up && !recovering, recovering, muted, lost: !up && !recovering && time > 0 },
  ]}
  transform="translate({at.x} {at.y})"
  role="button"
  {tabindex}
  aria-label={recovering ? `n${node.id}, recovering` : label}
  aria-pressed={selected}
  data-node={node.id}
  data-state={status}
  {onclick}
  onkeydown={press(onclick)}
>
  {#if selected || marked}
    <circle class="chosen" r={radius + (inRow ? 5 : 11)} />
  {/if}
  <circle class="focus" r={radius + focusGap} />
  {#if leads && inRow}
    <circle class="leader" r={radius + 1} />
  {:else if leads}
    <circle class="glow" r={radius * 1.9} fill="url(#glow-{termClass(node.term)})" />
    <circle class="leader" r={radius + 1.5} />
    {#if lease > 0}
      <circle
        class="lease"
        r={radius + 6}
        pathLength="100"
        stroke-dasharray="{lease * 100} 100"
        transform="rotate(-90)"
        data-lease
      />
    {/if}
    <g transform="translate(0 {-radius}) scale({crown})">
      {#if selected || marked}
        <path class="ground" d={CROWN} />
      {/if}
      <path class="crown" d={CROWN} />
    </g>
  {:else if !up}
    <circle class="gone" r={radius} />
  {:else if !voter}
    <circle class="non-voter" r={radius} />
  {:else}
    <circle class={['body', { candidate: votes }]} r={radius} />
    <circle class="track" r={radius} stroke-width={ringWidth} />
    <circle
      class="timer"
      r={radius}
      stroke-width={ringWidth}
      pathLength="100"
      stroke-dasharray="{timerLeft * 100} 100"
      transform="rotate(-90)"
    />
  {/if}
  <text class="name" y={nameY} font-size={nameSize}>
    {reported ? cutName(name, nameRoom, nameSize) : name}
  </text>
  {#if radius > minRoleRadius && !inRow}
    <text
      class="role"
      y={votes ? radius * 0.2 : radius * 0.38 - raised}
      font-size={Math.max(12, radius * 0.235)}
      letter-spacing={roleSpacing}
    >
      {#each roleLines as line, at (line)}
        <tspan x="0" dy={at * 11.5}>{line}</tspan>
      {/each}
    </text>
  {:else if votes && !hidesPreVote}
    <!-- The dots leave a small circle no room for the role, so it takes the crown's place. -->
    <text class="role over" y={-radius - 9} font-size="12">{role}</text>
  {/if}
  {#each dots as dot (dot.id)}
    {const y = $derived(radius * (big ? 0.47 : 0.3))}
    <circle class="dot {dot.vote}" cx={dot.x} cy={y} r={big ? 4.5 : 3.6} />
    {#if dot.vote === 'no'}
      <path class="refused" d="M{dot.x - 2.2} {y - 2.2}l4.4 4.4m0-4.4l-4.4 4.4" />
    {/if}
  {/each}
  {#if up && !inRow && reported?.includes('term') !== false}
    <g transform="translate(0 {Math.max(radius + 1, 19)}) scale({badge.scale})">
      <rect class="badge" x={-badge.width / 2} y="-10" width={badge.width} height="20" rx="10" />
      <text class="term" y="4.3">{big ? 'term ' : ''}{node.term}</text>
    </g>
  {/if}
  {#if speed && !inRow}
    <g class="speed" transform="translate({-rim * 0.74} {-rim * 0.74})" data-pace={speed}>
      <circle r="12" />
      <path
        d={speed === 'paused'
          ? 'M-3-4.5v9M3-4.5v9'
          : 'M-4-6h8M-4 6h8M-3-6C-3-2 3 2 3 6M3-6C3-2-3 2-3 6'}
      />
    </g>
  {/if}
  {#each inRow ? [] : faults as { part, word } (part)}
    <FaultBadge {part} {word} radius={rim} />
  {/each}
  {#if alert}
    <g
      class="alert {alert.severity}"
      transform={inRow
        ? `translate(${radius * 0.8} ${-radius * 0.8}) scale(0.7)`
        : `translate(${rim * 0.76} ${-rim * 0.76})`}
      data-badge={alert.name}
    >
      <title>{node.alerts.map((active) => active.caption).join('\n')}</title>
      <path d="M0-11L12 9.5H-12Z" />
      <path class="sign" d="M0-3.5v5M0 5.4v.1" />
    </g>
  {/if}
</g>

<style>
.server {
  cursor: pointer;
}
.server:focus {
  outline: none;
}
.focus {
  fill: none;
}
.server:focus-visible .focus {
  stroke: var(--ink);
  stroke-width: 2;
}
.chosen {
  fill: none;
  stroke: var(--ink);
  stroke-width: 2.5;
}
.glow {
  pointer-events: none;
}
.leader {
  fill: var(--term);
  stroke: var(--edge);
  stroke-width: 2;
  transition: fill 160ms;
}
.crown {
  fill: var(--ink);
  stroke: var(--ink);
  stroke-width: 3;
  stroke-linejoin: round;
  paint-order: stroke;
}
.ground {
  stroke: var(--stage);
  stroke-width: 9;
  stroke-linejoin: round;
}
.body {
  fill: var(--card);
  transition: fill 160ms;
}
.body.candidate {
  fill: color-mix(in srgb, var(--term) 22%, var(--card));
}
.track,
.timer {
  fill: none;
  stroke: var(--edge);
}
.track {
  stroke: color-mix(in srgb, var(--edge) 26%, var(--stage));
}
.timer {
  stroke-linecap: round;
}
.gone,
.non-voter {
  fill: var(--stage);
  stroke: var(--faint);
  stroke-width: 2;
  stroke-linecap: round;
  stroke-dasharray: 4 6;
}
.non-voter {
  fill: var(--card);
  stroke-dasharray: 0.1 6;
  stroke-width: 3;
}
.lease {
  fill: none;
  stroke: var(--good);
  stroke-width: 3;
  stroke-linecap: round;
}
text {
  text-anchor: middle;
  fill: var(--ink);
}
.name {
  font-weight: 700;
  letter-spacing: -0.02em;
}
.role {
  fill: var(--soft);
}
[data-state="leader"] > :is(.name, .role) {
  fill: var(--on-term);
}
.down .name {
  fill: var(--soft);
}
.lost .role {
  font-weight: 600;
  fill: var(--bad);
}
.recovering .gone {
  fill: var(--card);
  stroke: var(--warn);
  stroke-width: 3;
  stroke-dasharray: 1 7;
  stroke-linecap: round;
}
.recovering .role {
  fill: var(--warn);
}
.dot {
  fill: var(--card);
  stroke: var(--ink);
  stroke-width: 1.5;
}
.dot.yes {
  fill: var(--ink);
}
.refused {
  stroke: var(--ink);
  stroke-width: 1.5;
  stroke-linecap: round;
}
.badge {
  fill: var(--term);
  stroke: var(--stage);
  stroke-width: 3;
}
.term {
  font-size: 12px;
  font-weight: 600;
  fill: var(--on-term);
}
/* A muted server keeps its solid ring, its color and its term, all of which a crashed one lacks. */
.muted > * {
  --ink: var(--soft);
  --on-term: var(--soft);
}
.muted :is(.leader, .badge) {
  fill: color-mix(in srgb, var(--term) 24%, var(--stage));
}
.muted :is(.leader, .timer) {
  stroke: color-mix(in srgb, var(--edge) 45%, var(--stage));
}
.muted .glow {
  fill: none;
}
.speed circle {
  fill: var(--card);
  stroke: var(--ink);
  stroke-width: 1.5;
}
.speed path {
  fill: none;
  stroke: var(--ink);
  stroke-width: 1.8;
  stroke-linecap: round;
  stroke-linejoin: round;
}
.alert path {
  fill: var(--warn);
  stroke: var(--stage);
  stroke-width: 2;
  stroke-linejoin: round;
}
.alert.critical path {
  fill: var(--bad);
}
.alert .sign {
  stroke-width: 2.2;
  stroke-linecap: round;
}
</style>
