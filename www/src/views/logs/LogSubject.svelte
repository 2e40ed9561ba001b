<script lang="ts">
/**
 * What a step is about, on top of the rows of the view Logs: the entries that were compared, the
 * entries and snapshots that travel, and a tag on each row that speaks. Between steps, messages are
 * dots in the margin.
 */
import { chipForms } from '../../drawing/chips';
import { flightProgress } from '../../drawing/drag';
import { cutTo, widthOf } from '../../drawing/fit-text';
import { KIND_NAMES } from '../../drawing/format';
import { termClass } from '../../drawing/geometry';
import { GAP, lastOf, placeCells } from '../../drawing/log-axis';
import type { ComparedEntry, Evidence, LogRow, MessageView } from '../../engine/core';
import { getPage } from '../../state/context';
import type { Chip } from '../../state/stories/subject.svelte';
import type { DrawnLogs } from '../time/LogStrip.svelte';

interface Props {
  drawn: DrawnLogs;
  evidence: Evidence | undefined;
  /** The entries to outline, and to join by a line. */
  outlined: ComparedEntry[];
  /** The x up to which the rows have room for tags. */
  right: number;
}
let { drawn, evidence, outlined, right }: Props = $props();
const page = getPage();
const { session, subject, story, lessons, tool } = page;
const { shown, playback } = session;

type Server = DrawnLogs['servers'][number];
/** Words about a server. `texts` are their forms, the longest first. */
interface Tag {
  server: Server;
  texts: string[];
  tone: 'plain' | 'good' | 'warn' | 'bad';
  chip?: Chip;
}

/** The limit on drawn messages. With more than this, none is drawn. */
const MAX_MESSAGES = 48;
/** The height of travelling entries, and the sizes of tags, in pixels. */
const CARRIED_HEIGHT = 18;
const TAG = { height: 26, lowHeight: 16, padding: 18 };
/** The width of the mark for the next index. */
const NEXT_WIDTH = 60;
const TONES = { plain: 'good', warn: 'warn', bad: 'bad' } as const;

const { axis, servers } = $derived(drawn);
/** The x of the margin in which messages go from row to row. */
const margin = $derived(axis.left - (axis.left > 120 ? 13 : 7));
const serverOf = (id: number | string): Server | undefined =>
  servers.find(({ node }) => node.id === id || `n${node.id}` === id);
const middleOf = ({ top, rows }: Server): number => top + (rows[0]?.height ?? 0) / 2;
const isFailing = ({ state }: Chip): boolean => state === 'blocked' || state === 'lost';

/** Finds the cell of an entry, which may be among the removed ones, or the place that it lacks. */
function boxOf({ server, index, term }: ComparedEntry) {
  const holds = ({ entries, bars }: LogRow): boolean =>
    entries.some((group) => group.term === term && group.first <= index && index <= group.last) ||
    bars.some(({ look, last }) => look === 'intact' && index <= last);
  const rows = serverOf(server)?.rows ?? [];
  const placed = term == null ? rows[0] : rows.find(({ row }) => holds(row));
  if (placed === undefined || index > axis.lastCell) return [];
  const x = axis.end(index - 1);
  const { y, height } = placed;
  return { server, index, x, y, width: axis.end(index) - GAP - x, height, isAbsent: term == null };
}
const compared = $derived(outlined.flatMap(boxOf));
/** The line that joins the compared entries. It runs in the gaps between cells. */
const link = $derived.by(() => {
  const [first, ...others] = compared.toSorted((a, b) => a.y - b.y);
  if (first === undefined) return '';
  const edgeOf = ({ x, width }: typeof first): number => x + width + GAP / 2;
  const steps = others.map((box) => `V${box.y - GAP / 2}H${edgeOf(box)}v${GAP}`);
  return `M${edgeOf(first)} ${first.y + first.height - GAP}${steps.join('')}`;
});

/**
 * The messages that carry entries or a snapshot. A dot takes each along the margin, and its entries
 * appear in the receiver's row, if their place there is empty.
 */
const carriers = $derived(
  subject.chips.flatMap((chip) => {
    const from = serverOf(chip.view.from);
    const to = serverOf(chip.view.to);
    if (!from || !to || (chip.entries.length === 0 && !chip.snapshot)) return [];
    // It reaches its receiver's row at the moment of its step, and waits there until it arrives.
    const way = Math.min(1, chip.progress / chip.restsAt);
    const cells = fitsInto(to, chip)
      ? placeCells({ bars: [], entries: chip.entries, commit: undefined }, axis)
      : [];
    return { chip, from, to, way, cells };
  }),
);

/** Tells whether a message's entries can be drawn in a server's row, and cover nothing there. */
const fitsInto = ({ rows }: Server, { entries: [carried] }: Chip): boolean =>
  carried !== undefined && rows.every(({ row }) => lastOf(row) < carried.first);

/** Puts a message's words on the row of the server that it concerns: not on the one in charge. */
function tagOf(chip: Chip): Tag | [] {
  const { from, to, kind } = chip.view;
  const [sender, receiver] = [serverOf(from), serverOf(to)];
  const server = kind.endsWith('Response') ? (sender ?? receiver) : (receiver ?? sender);
  const isDrawn = sender && receiver && fitsInto(receiver, chip);
  if (server === undefined || (isDrawn && !isFailing(chip))) return [];

  const end = server === sender ? `to ${shown.nameOf(to)}` : `from ${shown.nameOf(from)}`;
  // The sender's row shows the commands, so a tag only names the entries.
  const forms = chipForms(chip, chip.snapshot && shown.stage).map((lines) =>
    lines
      .slice(0, chip.snapshot?.chunk ? 2 : 1)
      .map(({ lead, text }) => [lead, text].filter(Boolean).join(' '))
      .join(', '),
  );
  const failure = chip.state === 'lost' ? 'lost' : "can't get through";
  // A vote names its receiver, and entries show themselves.
  const words =
    kind === 'voteResponse' ? forms : [...forms.map((form) => `${end}: ${form}`), ...forms];
  const failures = [...(isDrawn ? [] : words.map((text) => `${text}, ${failure}`)), failure];
  const texts = isFailing(chip) ? failures.map((text) => `✕ ${text}`) : words;
  return { server, texts, tone: isFailing(chip) ? 'bad' : 'plain', chip };
}

function verdictTag(): Tag | [] {
  const server = evidence && serverOf(evidence.server);
  if (!server || !evidence.compared) return [];
  const { finding, outcome } = evidence.compared;
  const sign = evidence.tone === 'plain' ? '✓' : '✕';
  const texts = [`${sign} ${finding}: ${outcome}`, `${sign} ${outcome}`];
  return { server, texts, tone: TONES[evidence.tone] };
}

function majorityTags(): Tag[] {
  const majorities = story.present?.subject?.majorities ?? lessons.picture.majorities;
  return servers.flatMap((server): Tag | [] => {
    const its = majorities.filter((majority) => majority.servers.includes(server.node.id));
    const text = its.map(({ lines }) => lines.join(' ')).join(' and ');
    return text === '' ? [] : { server, texts: [text], tone: 'good' };
  });
}

/** Returns the x after all that is drawn in a server's first row. */
function endOfRow({ node, rows, top }: Server): number {
  const last = Math.max(
    ...rows.slice(0, 1).map(({ row }) => lastOf(row)),
    ...compared.flatMap((box) => (box.y === top ? box.index : [])),
    ...(subject.reached?.needed ?? []).flatMap((entry) =>
      entry.server === node.id ? entry.index : [],
    ),
    ...carriers.flatMap(({ to, cells }) => (to.node === node ? (cells.at(-1)?.last ?? []) : [])),
  );
  return axis.end(last);
}

/**
 * Places a tag where it covers no entry: after its row, else before the entries that the server has
 * removed, else below its row and clear of the next index.
 */
function placeTag({ server, texts }: Tag) {
  const [full = ''] = texts;
  const widthFor = (text: string, size: number): number => widthOf(text, size) + TAG.padding;
  const size = axis.fontSize === 12 ? 12 : 14;
  const width = widthFor(full, size);
  const inRow = (x: number, row: { y: number; height: number }) => {
    const height = Math.min(TAG.height, row.height);
    return { text: full, size, x, y: row.y + (row.height - height) / 2, width, height };
  };

  const [first = { y: server.top, height: 0 }] = server.rows;
  const start = endOfRow(server) + GAP;
  if (start + width <= right) return inRow(start, first);
  const removed = server.rows.find(({ isRemoved }) => isRemoved);
  const removedAt = axis.end((removed?.row.entries[0]?.first ?? 1) - 1) - 2 * GAP;
  if (removed && removedAt - width >= axis.left) return inRow(removedAt - width, removed);

  const next = shown.leader?.progress.find(({ node }) => node === server.node.id)?.next;
  const before = next === undefined ? drawn.width : axis.end(next - 1) - GAP;
  const after = before + NEXT_WIDTH;
  const isBefore = before - axis.left >= drawn.width - after;
  const room = isBefore ? before - axis.left : drawn.width - after;
  const text =
    texts.find((form) => widthFor(form, 12) <= room) ?? cutTo(full, room - TAG.padding, 12);
  const low = { text, size: 12, width: widthFor(text, 12), height: TAG.lowHeight };
  const x = isBefore ? Math.max(axis.left, Math.min(before, start - 2 * GAP) - low.width) : after;
  return { ...low, x, y: first.y + first.height + 1 };
}

/** Each server's most important tag. */
const tags = $derived.by(() => {
  const all = [verdictTag(), majorityTags(), subject.chips.flatMap(tagOf)].flat();
  return servers
    .flatMap((server) => all.find((tag) => tag.server === server) ?? [])
    .map((tag) => ({ ...tag, ...placeTag(tag) }));
});

const dots = $derived(
  subject.named || subject.otherMessages.length > MAX_MESSAGES
    ? []
    : subject.otherMessages.flatMap((message) => {
        const from = serverOf(message.from);
        const to = serverOf(message.to);
        if (!from || !to || lessons.picture.hidesMessage(message)) return [];
        const way = flightProgress(shown.time, message.sentAt, message.arrivesAt);
        return { message, y: middleOf(from) + (middleOf(to) - middleOf(from)) * way };
      }),
);

/** Opens a message's card. One that is still unsent has a card from the moment it leaves. */
async function open(message: MessageView, state?: Chip['state']): Promise<void> {
  if (state === 'lost' || state === 'arrived') return;
  if (shown.time < message.sentAt) await playback.seek(message.sentAt);
  if (!tool.clickMessage(message)) page.openMessage(message.id);
}

/** Returns the attributes that make a shape stand for a message. */
const buttonOf = (view: MessageView, state?: Chip['state']) => ({
  role: 'button',
  tabindex: -1,
  'aria-label': `${KIND_NAMES[view.kind]} from ${view.from} to ${view.to}`,
  'data-message': view.id,
  'data-kind': view.kind,
  'data-chip': state,
  onclick: () => open(view, state),
});
</script>

{#if link}
  <path class="link" d={link} />
{/if}
{#each compared as { server, index, x, y, width, height, isAbsent } (server)}
  <rect
    class={['compared', { absent: isAbsent }]}
    x={x - 2.5}
    y={y - 2.5}
    width={width + 5}
    height={height + 5}
    rx="8"
    data-compared="{server} {index}"
  />
{/each}
{#each carriers as { chip, from, to, way, cells } (chip.view.id)}
  {const [start, end] = $derived([middleOf(from), middleOf(to)])}
  <g class={[termClass(chip.view.term ?? 0), { failing: isFailing(chip) }]}>
    <path class="way" d="M{axis.left - 3} {start}H{margin}V{end}H{axis.left - 3}m-4-4l4 4l-4 4" />
    {#if way < 1}
      <circle class="dot" cx={margin} cy={start + (end - start) * way} r="5" />
    {/if}
    {#if cells.length > 0}
      <g
        class="carried"
        transform="translate(0 {end - CARRIED_HEIGHT / 2})"
        opacity={0.3 + 0.7 * way}
        {...buttonOf(chip.view, chip.state)}
      >
        {#each cells as { x, width, term, folded, text } (x)}
          {const texts = $derived(folded ? [text] : [`term ${term}`, `${term}`])}
          {const arrow = $derived(start < end ? '↓' : '↑')}
          {const forms = $derived([...texts.map((words) => `${arrow} ${words}`), ...texts])}
          <g class={termClass(term)}>
            <rect {x} {width} height={CARRIED_HEIGHT} rx="5" />
            <text x={x + width / 2} y="13.3">
              {forms.find((form) => widthOf(form, 12) + 4 <= width)}
            </text>
          </g>
        {/each}
      </g>
    {/if}
  </g>
{/each}
{#each tags as { server, chip, tone, text, size, x, y, width, height } (server.node.id)}
  <g
    class={['tag', tone, chip?.state]}
    data-tag={server.node.id}
    {...chip && buttonOf(chip.view, chip.state)}
  >
    <rect {x} {y} {width} {height} rx={height / 2} />
    <text x={x + width / 2} y={y + height / 2 + size * 0.36} style:font-size="{size}px">
      {text}
    </text>
  </g>
{/each}
{#each dots as { message, y } (message.id)}
  <circle
    class={['dot', termClass(message.term ?? 0), { reply: message.kind.endsWith('Response') }]}
    cx={margin}
    cy={y}
    r="5"
    data-tip={message.label || KIND_NAMES[message.kind]}
    {...buttonOf(message)}
  />
{/each}

<style>
.link,
.compared,
.way {
  fill: none;
  stroke: var(--ink);
  stroke-width: 2;
  stroke-linecap: round;
  stroke-linejoin: round;
}
.compared {
  stroke-width: 3;
}
.absent {
  stroke-width: 2;
  stroke-dasharray: 4 5;
}
.way {
  stroke: var(--edge);
}
.failing .way {
  stroke: var(--bad);
  stroke-dasharray: 1 5;
}
[data-message] {
  cursor: pointer;
  outline: none;
}
text {
  font-size: 12px;
  font-weight: 600;
  text-anchor: middle;
}
.carried rect,
.dot {
  fill: var(--term);
  stroke: var(--ink);
  stroke-width: 1.5;
}
.carried text {
  fill: var(--on-term);
}
.failing rect {
  stroke: var(--bad);
  stroke-dasharray: 4 3;
}
.reply {
  fill: var(--stage);
  stroke: var(--edge);
  stroke-width: 2.5;
}
.tag {
  --tone: var(--ink);
}
.good {
  --tone: var(--good);
}
.warn {
  --tone: var(--warn);
}
.bad {
  --tone: var(--bad);
}
.tag rect {
  fill: var(--card);
  stroke: var(--tone);
  stroke-width: 1.5;
}
.tag text {
  fill: var(--tone);
}
/* A message that has not left yet is dashed, like an entry that is not stored yet. */
.unsent rect {
  stroke-dasharray: 4 3;
}
</style>
