<script lang="ts">
/** The start of a row in the view Logs: its server, with its role, its term and what ails it. */
import { diskFault } from '../../drawing/disk';
import { cutTo, widthOf } from '../../drawing/fit-text';
import { formatCount, roleText } from '../../drawing/format';
import { hasHangingDisk } from '../../state/commands/faults';
import { getPage } from '../../state/context';
import Server from '../stage/Server.svelte';
import type { DrawnLogs } from '../time/LogStrip.svelte';

interface Props {
  server: DrawnLogs['servers'][number];
  narrow: boolean;
  /** What a lesson says about this server. */
  note: string | undefined;
}
let { server, narrow, note }: Props = $props();
const page = getPage();
const { session, tool, subject, recovery, story, walkthroughs } = page;
const { shown } = session;

const SIZES = {
  wide: { radius: 23, text: 58, room: 88, font: 14, line: 16 },
  narrow: { radius: 14, text: 36, room: 60, font: 12, line: 13 },
};
const size = $derived(SIZES[narrow ? 'narrow' : 'wide']);

const { node, top, rows } = $derived(server);
const cellHeight = $derived(rows[0]?.height ?? 0);
const y = $derived(top + cellHeight / 2);
const machine = $derived(shown.stage?.servers[node.id - 1]);
const disk = $derived(shown.details.find(({ id }) => id === node.id)?.disk);
const recovering = $derived(recovery.checks(node));
const isUp = $derived(node.status === 'up' && !recovering);
const reports = (field: string): boolean => shown.trace?.fields.includes(field) ?? true;

const role = $derived.by(() => {
  if (recovering) return { text: 'recovering', tone: 'warn' };
  if (isUp && !reports('role')) return { text: '', tone: '' };
  const isFollower = walkthroughs.isOnTour && node.role === 'preCandidate';
  const text = roleText(isFollower ? { ...node, role: 'follower' } : node, shown.time, shown.stage);
  if (!isUp) return { text, tone: shown.time > 0 ? 'bad' : '' };
  if (node.standing === 'voteOnHold') return { text, tone: 'warn' };
  return { text, tone: node.role === 'leader' ? 'leads' : '' };
});
/** The fault that best explains why the server's log doesn't move. */
const fault = $derived.by(() => {
  const cuts = shown.cuts.filter(({ from }) => from === node.id).length;
  const ofDisk = hasHangingDisk(machine) ? 'hangs' : disk && diskFault(disk);
  if (node.paused) return 'paused';
  if (ofDisk) return `disk ${ofDisk}`;
  if (cuts === 0 || !isUp) return node.slowness > 1 || machine?.isThrottled ? 'slow' : undefined;
  return cuts === shown.nodes.length - 1 ? 'cut off' : `${formatCount(cuts, 'link')} cut`;
});
const lines = $derived.by(() => {
  const isLong = widthOf(role.text, size.font) > size.room;
  const roleLines = isLong ? role.text.replace(/ (?!.* )|(?<=-)/, '\n').split('\n') : [role.text];
  const votes = isUp && node.role !== 'leader' ? node.votes : undefined;
  // Where two lines would run into those of the next row, the usual role goes without saying.
  const isImplied = role.text === 'follower' && server.height < 3 * size.line;
  const all = [
    ...(isImplied ? [] : roleLines).map((text) => ({ ...role, text })),
    { text: isUp && reports('term') ? `term ${node.term}` : '', tone: '' },
    { text: note ?? fault ?? '', tone: note ? '' : 'warn' },
    { text: votes ? formatCount(votes.granted.length, 'vote') : '', tone: '' },
  ];
  const most = Math.max(2, Math.floor((cellHeight + 14) / size.line));
  return all.filter(({ text }) => text !== '').slice(0, most);
});
</script>

<Server
  {node}
  name={shown.nameOf(node.id)}
  reported={shown.trace?.fields}
  isObserved={shown.isObserved}
  {disk}
  {machine}
  {note}
  at={{ x: size.radius + 5, y }}
  radius={Math.min(size.radius, cellHeight / 2 + 3)}
  time={shown.time}
  stage={shown.stage}
  selected={shown.selected !== undefined &&
    'node' in shown.selected &&
    shown.selected.node === node.id}
  marked={tool.fault?.id === 'partition'
    ? tool.side.includes(node.id)
    : subject.marks.includes(`n${node.id}`)}
  muted={false}
  {recovering}
  hidesPreVote={walkthroughs.isOnTour}
  showsAlerts={!recovery.view && !story.isShown && !page.isTeaching}
  inRow
  tabindex={-1}
  onclick={() => page.clickServer(node)}
/>
<g font-size={size.font} aria-hidden="true" data-head={node.id}>
  {#each lines as { text, tone }, at (at)}
    <text class={tone} x={size.text + 2} y={y + (at - (lines.length - 1) / 2) * size.line + 4.5}>
      {cutTo(text, size.room + 4, size.font)}
    </text>
  {/each}
</g>

<style>
text {
  fill: var(--soft);
}
.leads {
  fill: var(--ink);
  font-weight: 700;
}
.warn {
  fill: var(--warn);
}
.bad {
  fill: var(--bad);
  font-weight: 600;
}
</style>
