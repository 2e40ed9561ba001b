<script module lang="ts">
/** A row with its words. `below` is the line under it. */
interface LabeledRow {
  row: Row;
  name: string;
  below: string;
  hasMarks: boolean;
  isRemoved: boolean;
}

/** Where the rows are, for what the view Logs draws on top of them. */
export interface DrawnLogs {
  servers: { node: NodeView; rows: Placed<LabeledRow>[]; top: number; height: number }[];
  axis: LogAxis;
  width: number;
  height: number;
  /** Whether each server's height ends with room for a line about its cache. */
  hasLine: boolean;
}
</script>

<script lang="ts">
/**
 * The logs and snapshots of all servers, aligned by index: as a strip below the stage, or `large`
 * in the view Logs. With `explains`, it has a legend for dashed entries, for first visitors.
 */
import type { Snippet } from 'svelte';
import { prefersReducedMotion } from 'svelte/motion';
import { fly } from 'svelte/transition';
import { cutName, cutTo, widthOf } from '../../drawing/fit-text';
import { formatCount, roleText, withoutPadding } from '../../drawing/format';
import {
  commandAxis,
  type Extent,
  GAP,
  type LogAxis,
  lastOf,
  logAxis,
  textWidth,
  wholeAxis,
} from '../../drawing/log-axis';
import { isForeign, largeAxis } from '../../drawing/log-folds';
import { fillWithLogs, layoutLogs, type Placed } from '../../drawing/log-layout';
import { termLabel, termLabels, withCluster, withoutOverlaps } from '../../drawing/log-ruler';
import type { BarView, LogRowKind, NodeView, LogRow as Row, StageEntry } from '../../engine/core';
import { getPage } from '../../state/context';
import Hatch from '../../ui/Hatch.svelte';
import IndexRuler from './IndexRuler.svelte';
import LogRow from './LogRow.svelte';

interface Props {
  explains?: boolean;
  /** The height at the strip's bottom that the sheet of a long step covers, in pixels. */
  covered?: number;
  large?: {
    /** The height to fill, and the room to leave beside the cells, in pixels. */
    height: number;
    left: number;
    right: number;
    /** The indexes that need a cell, besides those that a step names. */
    subject: readonly number[];
  };
  /** Draws on top of the rows. */
  children?: Snippet<[DrawnLogs]>;
}
let { explains = false, covered = 0, large, children }: Props = $props();
const page = getPage();
const { session, panel, tool, recovery, story, subject, keys, lessons, customLogs } = page;
const hatch = $props.id();

const ROW_NAMES: Record<LogRowKind, string> = {
  own: '',
  log: 'its log',
  disk: 'its disk',
  setAside: 'set aside',
  cache: 'its cache',
};
const NAME_SIZE = 14;
/** A conflict stays in view until the logs have grown by so many entries. */
const RECENT = 8;

let width = $state(0);
/** Names have a column only where there is room. */
const narrow = $derived(width < 660);
/** The width of the names. The servers of a trace can have long names. */
const nameWidth = $derived(
  Math.min(
    narrow ? 60 : 72,
    Math.max(18, ...(session.shown.trace?.names ?? []).map((name) => widthOf(name, NAME_SIZE))),
  ),
);
/** Where the cells begin. On wide screens, they line up with the timeline. */
const left = $derived(large?.left ?? (narrow ? nameWidth + 10 : 140));
let hovered: number | undefined = $state();

/** In a run from custom logs, the cells show their terms, as the paper's figures do. */
const table = $derived.by(() => {
  const given = recovery.view ? undefined : session.shown.stage?.table;
  if (given == null) return undefined;
  // A story may ask which entries are safe, and doesn't explain their mark.
  return story.isTold && !story.generated ? { ...given, safe: undefined } : given;
});

/** Returns the word for a server's state, and its tone. An ordinary follower gets no word. */
function stateOf(node: NodeView): { text: string; tone: string } {
  if (recovery.checks(node)) return { text: 'recovering', tone: 'warn' };
  const text = roleText(node, session.shown.time, session.shown.stage);
  if (node.status !== 'up') return { text, tone: session.shown.time > 0 ? 'bad' : 'plain' };
  if (node.standing === 'voteOnHold' || node.startCheck) return { text, tone: 'warn' };
  return { text: node.role === 'leader' ? text : '', tone: 'plain' };
}

/**
 * Adds the term of a row's last entry to its note if the leader's differs, since the ruler has only
 * the leader's terms.
 */
function withTerm(row: Row): Row {
  const { logs, leader } = session.shown;
  const end = row.entries.at(-1);
  const leaderEntries = logs?.servers.find(({ id }) => id === leader?.id)?.rows[0]?.entries ?? [];
  const differs =
    end?.term &&
    leaderEntries.some(
      ({ first, last, term }) => first <= end.last && end.last <= last && term !== end.term,
    );
  return differs ? { ...row, note: `${row.note}, ${end.last} is from term ${end.term}` } : row;
}

/**
 * Fits a row to a run from custom logs. Without a leader, no log is the right one, so no entry is
 * marked as differing, and the note says whether the server can win an election.
 */
function ofTable(row: Row, node: NodeView): Row {
  if (session.shown.leader) return row;
  const note = customLogs.atRest ? customLogs.election(node.id) : '';
  return { ...withoutConflicts(row), note };
}

function withoutConflicts(row: Row): Row {
  return { ...row, entries: row.entries.map((entry) => ({ ...entry, differs: false })) };
}

/** Tells whether an entry is outlined. In the view Logs, a step shades its entries' columns. */
function isMarked(server: number, index: number, term: number): boolean {
  const loss = customLogs.atRest?.loss;
  const isLost = loss?.index === index && loss.term === term;
  return isLost || (!large && subject.marksEntry(server, index));
}

const isCache = ({ kind }: Row): boolean => kind === 'cache';

/** Tells whether a row's note stands below it, because the drawing doesn't say the same. */
function showsNote(row: Row, node: NodeView, isOneOfSeveral: boolean): boolean {
  if (table) return large !== undefined && customLogs.atRest !== undefined;
  const isArriving = row.bars.some(({ percent }) => percent != null);
  if (isOneOfSeveral || isArriving || row.tone !== 'plain') return true;
  if (large) return recovery.checks(node);

  // In a wide strip, a note for each crash would move the stage, unless steps fix its height.
  if (stateOf(node).tone !== 'plain') return narrow || story.isOpen;
  return story.isTold && row.entries.some((entry) => entry.differs);
}

function rowsOf(node: NodeView): LabeledRow[] {
  const state = stateOf(node);
  const sourceRows = recovery.rowsOf(node) ?? session.shown.logs?.servers[node.id - 1]?.rows ?? [];
  const logPlace = Math.max(
    0,
    sourceRows.findIndex(({ kind }) => kind === 'log'),
  );
  const rows = sourceRows.map((given, place): LabeledRow => {
    const namesTerm = story.isTold && node.status !== 'up';
    let row = given;
    if (table) row = ofTable(given, node);
    else if (namesTerm) row = withTerm(given);
    const name = row.kind === 'own' ? state.text : ROW_NAMES[row.kind];
    // In the view Logs, the bar of a foreign cache says all that its notes and its mark would.
    const hasCacheBar = large !== undefined && sourceRows.some(isCache);
    if (hasCacheBar) row = { ...row, applied: undefined };
    const hasNote = !hasCacheBar && showsNote(row, node, sourceRows.length > 1);
    const below = hasNote ? [narrow && !large ? name : '', row.note] : [];
    const hasMarks =
      row.applied != null ||
      (place === logPlace && (session.shown.leader !== undefined || node.applied > 0));
    // The red outline of a conflict would say which entry is going to be removed.
    if (story.hasOpenQuestion) row = withoutConflicts(row);
    return { row, name, below: below.filter(Boolean).join(': '), hasMarks, isRemoved: false };
  });

  const removed = subject.reached?.removed.findLast(({ server }) => server === node.id);
  if (removed === undefined) return rows;
  const row: Row = {
    kind: 'log',
    bars: [],
    // Truncated entries differed from the leader's. Compacted ones lie before the log's start.
    entries: removed.entries.map((group) => ({ ...group, differs: group.last >= node.first })),
    commit: undefined,
    applied: undefined,
    note: '',
    tone: 'plain',
  };
  return [...rows, { row, name: 'removed', below: '', hasMarks: false, isRemoved: true }];
}

const layout = $derived.by(() => {
  const rows = session.shown.nodes.map(rowsOf);
  if (large) return fillWithLogs(rows, large.height, keys.shown.length > 0);
  return layoutLogs(rows, {
    narrow,
    isFixed: story.isOpen,
    covered,
    needsRuler: table !== undefined,
    needsLine: page.walkthroughs.isOnTour,
  });
});
const { cellHeight, gap, compact, hasRuler, fixedHeight } = $derived(layout);
const pitch = $derived(cellHeight + gap);
const servers = $derived(
  layout.servers.flatMap((placed, at) => {
    const node = session.shown.nodes[at];
    return node ? { ...placed, node, state: stateOf(node) } : [];
  }),
);
/**
 * While time runs, rows come and go. The strip doesn't shrink then, so that the cluster stands
 * still.
 */
let tallest = 0;
const height = $derived.by(() => {
  const mayShrink = !session.playback.playing || story.isOpen || large;
  tallest = mayShrink ? layout.height : Math.max(tallest, layout.height);
  return tallest;
});

const isInUse = (row: Row): boolean => !isForeign(row) && row.kind !== 'setAside';
const allRows = $derived(servers.flatMap(({ rows }) => rows.map(({ row }) => row)));
/** The own rows of running servers; if there are none, those of all. */
const currentRows = $derived.by(() => {
  const running = servers.filter(({ node }) => node.status === 'up' && !recovery.checks(node));
  const ownRows = (running.length > 0 ? running : servers).flatMap(
    ({ rows }) => rows[0]?.row ?? [],
  );
  return ownRows.filter((row) => !isForeign(row));
});
/**
 * The indexes at which the bars of snapshots and files end. `last || []` skips those without an
 * index.
 */
const barEnds = $derived(allRows.flatMap(({ bars }) => bars.flatMap(({ last }) => last || [])));
const extent: Extent = $derived({
  head: Math.max(0, ...currentRows.map(lastOf)),
  maxIndex: Math.max(0, ...allRows.map(lastOf)),
  focus: recovery.focus,
  shortestBar: barEnds.length > 0 ? Math.min(...barEnds) : undefined,
});
/**
 * The indexes that get narrow cells in a story or a lesson, because all logs have only unmarked
 * internal entries there.
 */
const housekeeping = $derived.by(() => {
  // A story about lag folds many writes into narrow cells, which the legend would misname.
  const isTold = story.isTold && !story.view?.lag;
  const entries = isTold || page.isTeaching ? (session.shown.stage?.entries ?? []) : [];
  return [...new Set(entries.map(({ index }) => index))].filter(
    (index) =>
      !subject.entries.includes(index) &&
      !lessons.picture.markedEntries.includes(index) &&
      entries.every((entry) => entry.index !== index || entry.isHousekeeping),
  );
});
/**
 * The entries that need a cell: the last two of the followed key, those of the step, or else the
 * start of a recent conflict.
 */
const marked = $derived.by((): number[] => {
  const entries = panel.shown === 'key' ? (session.shown.stage?.entries ?? []) : [];
  const ofKey = entries.flatMap(({ index, isFollowed }) => (isFollowed ? index : []));
  if (ofKey.length > 0) return ofKey.sort((a, b) => a - b).slice(-2);

  const lastHeld = (subject.named?.needed ?? []).flatMap(({ index }) => index - 1 || []);
  const ofStep = [...subject.entries, ...lastHeld, ...lessons.picture.markedEntries];
  if (ofStep.length > 0) return ofStep;
  const conflicts = currentRows.flatMap(
    ({ entries }) => entries.find((entry) => entry.differs) ?? [],
  );
  return conflicts.map(({ first }) => first).filter((first) => first > extent.head - RECENT);
});
const cellsWidth = $derived(width - left - (large?.right ?? 0));
/**
 * The axis whose cells show commands. It is not used for custom logs or compared files, whose
 * commands are unknown.
 */
const wideAxis = $derived.by((): LogAxis | undefined => {
  const hasForeignLog = allRows.some((row) => isForeign(row) && row.entries.length > 0);
  if (large || table || recovery.view || hasForeignLog) return undefined;

  const usedRows = allRows.filter(isInUse);
  const ends = usedRows.flatMap(({ bars }) => bars.flatMap(({ last }) => last || []));
  const usedExtent: Extent = {
    ...extent,
    head: Math.max(0, ...usedRows.map(lastOf)),
    shortestBar: ends.length > 0 ? Math.min(...ends) : undefined,
  };
  return commandAxis(left, cellsWidth, usedExtent, marked, housekeeping);
});
const hasSafe = $derived(
  table?.safe != null && (table.safe.length > 0 || allRows.some((row) => row.commit)),
);
const axis = $derived.by((): LogAxis => {
  if (large) {
    return largeAxis(left, cellsWidth, allRows, {
      subject: [...marked, ...large.subject, ...(extent.focus ? [extent.focus] : [])],
      hasCommands: !table,
      narrow,
      fontSize: narrow || cellHeight < 28 ? 12 : 15,
    });
  }
  const focus = extent.focus ?? (table ? marked[0] : subject.entries[0]);
  return (
    wideAxis ??
    (table && wholeAxis(left, cellsWidth, extent)) ??
    logAxis(left, cellsWidth, { ...extent, focus })
  );
});

function carried(index: number, term: number): StageEntry | undefined {
  const entry = session.shown.stage?.entries.find((it) => it.index === index && it.term === term);
  if (entry?.number == null || !lessons.step?.numbersWrites) return entry;
  return { ...entry, text: `#${entry.number} ${entry.text}` };
}

/** Returns the entry that a step says a server needs, if it would come next in this row. */
function neededIn(row: Row, { id }: NodeView): number | undefined {
  const index = subject.reached?.needed.find(({ server }) => server === id)?.index;
  return isInUse(row) && index === lastOf(row) + 1 ? index : undefined;
}

/** Tells whether the line below a row ends before the label of its applied index. */
function clearsApplied({ row, below }: LabeledRow): boolean {
  if (large || row.applied == null) return true;
  return left + textWidth(`${below} applied ${row.applied}`) + 24 < axis.end(row.applied);
}

/** Describes the keys in a snapshot's bar, the longest text first. */
function heldIn(server: number, { isSnapshot, last, look }: BarView): string[] {
  const snapshot = session.shown.stage?.snapshots.find(
    (candidate) =>
      (candidate.server === server || !candidate.isForeign) &&
      candidate.last === last &&
      candidate.isForeign === (look === 'foreign'),
  );
  const held = keys.shown.flatMap(({ key, rank }, at) => {
    const value = snapshot?.values[at];
    return value == null ? [] : [{ rank, text: `${key.name} = ${withoutPadding(value)}` }];
  });
  if (snapshot === undefined || !isSnapshot || look === 'unusable') return [];
  const [mainKey] = held.toSorted((a, b) => a.rank - b.rank);
  const keyCount = formatCount(snapshot.keys, 'key');
  if (mainKey === undefined) return [keyCount];
  return [snapshot.keys > 1 ? `${keyCount}, among them ${mainKey.text}` : mainKey.text, keyCount];
}

/** Describes the first key in a server's cache: `pet = cat`. */
const cachedIn = (server: number): string[] => [keys.firstIn(server)?.text ?? []].flat();

/** The known leaders, by term. */
const leaders = $derived(
  new Map(
    session.shown.markers.flatMap(({ term, node, time }) =>
      term == null || time > session.shown.time ? [] : [[term, node] as const],
    ),
  ),
);
/**
 * The labels above the rows: the terms of the leader's log, or else of the longest. The cluster is
 * named too if a disk has data of another one, or the run is about recovery.
 */
const ruler = $derived.by(() => {
  const leader = servers.find(({ node }) => node.id === session.shown.leader?.id)?.rows[0]?.row;
  const log = leader ?? currentRows.toSorted((a, b) => lastOf(b) - lastOf(a))[0];
  const terms = termLabels(log, allRows.filter(isInUse), axis, (term) => {
    const name = leaders.has(term) ? session.shown.nameOf(leaders.get(term) ?? 0) : undefined;
    const stillLeads = session.shown.nodes.some(
      (node) => node.status === 'up' && node.role === 'leader' && node.term === term,
    );
    return termLabel(term, name, stillLeads);
  });
  const namesCluster = allRows.some(isForeign) || page.isAboutRecovery;
  const cluster = session.shown.logs?.cluster ?? '';
  return withoutOverlaps(namesCluster ? withCluster(terms, cluster, left) : terms, width);
});

const LEGEND = 'Narrow entries are housekeeping.';
/** The width of the legend for dashed entries. */
const UNSTORED_LEGEND = 112;
/** The x of the legend at the end of the ruler, if it is needed and has room. */
const legendAt = $derived.by(() => {
  const at = width - (explains ? UNSTORED_LEGEND : textWidth(LEGEND));
  const hasNarrow = hasRuler && wideAxis && housekeeping.some((index) => index > axis.lastFolded);
  const isNeeded = explains ? !narrow && !table : hasNarrow;
  return isNeeded && ruler.every(({ x, text }) => x + textWidth(text) < at) ? at : undefined;
});

/** The SVG path of the line that marks each row's commit index. */
const commitLine = $derived.by(() => {
  let path = '';
  let bottom: number | undefined;
  for (const { row, y, height: tall } of servers.flatMap(({ rows }) => rows)) {
    if (row.commit == null || lastOf(row) === 0 || ((table || large) && row.commit === 0)) continue;
    const x = axis.end(row.commit) - GAP / 2;
    path += `${bottom === y ? `H${x}` : `M${x} ${y - 2.5}`}V${y + tall + gap - 2.5}`;
    bottom = large ? undefined : y + pitch;
  }
  return path;
});

/** Clicks the server, or opens its log at an entry. */
function open(node: NodeView, entry: number | undefined): void {
  const hasFaultTool = tool.fault !== undefined;
  page.clickServer(node);
  if (hasFaultTool || entry === undefined) return;
  panel.entry = entry;
  panel.section = 'log';
}
function entryAt({ target }: Event): number | undefined {
  const cell = target instanceof Element ? target.closest<SVGElement>('[data-entry]') : null;
  return cell === null ? undefined : Number(cell.dataset.entry);
}
function label({ node, rows }: (typeof servers)[number]): string {
  const texts = rows.map(({ row, name }) =>
    [row.kind === 'own' ? '' : name, ...row.bars.map((bar) => bar.label), row.note]
      .filter(Boolean)
      .join(', '),
  );
  return `Log of ${session.shown.nameOf(node.id)}: ${texts.join('; ')}`;
}
function entryText(id: number, index: number): string {
  const entry = session.shown.details
    .find((detail) => detail.id === id)
    ?.log.find((candidate) => candidate.index === index);
  return entry ? `Entry ${index}, term ${entry.term}: ${entry.text}` : `Entry ${index}`;
}
function onkeydown(event: KeyboardEvent): void {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (by === undefined || !(event.currentTarget instanceof Element)) return;
  event.preventDefault();
  const logElements: (Element | null)[] = [...event.currentTarget.querySelectorAll('[data-log]')];
  const next =
    logElements[
      (logElements.indexOf(document.activeElement) + by + logElements.length) % logElements.length
    ];
  if (next instanceof SVGElement) next.focus();
}
/** What is quarantined or removed slides down from the row above. */
const slide = (isTakenOut: boolean): { y: number; opacity: number; duration: number } => ({
  y: -pitch,
  opacity: 1,
  duration: isTakenOut && !prefersReducedMotion.current ? 500 : 0,
});
</script>

<div
  class={['logs', { overflows: height > (fixedHeight ?? height) }]}
  style:visibility={covered > 0 && height + covered > (fixedHeight ?? Infinity)
    ? 'hidden'
    : undefined}
  style:height="{fixedHeight ?? height}px"
  data-strip={large ? undefined : ''}
  bind:clientWidth={width}
>
  <!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
  <svg
    {width}
    {height}
    role="list"
    aria-label="Logs"
    data-arrows
    {onkeydown}
    onpointerleave={() => (hovered = undefined)}
  >
    <defs>
      <Hatch id={hatch} />
    </defs>
    {#each large ? subject.entries.filter((index) => index <= axis.lastCell) : [] as index}
      {const x = $derived(axis.end(index - 1))}
      {const width = $derived(Math.max(0, axis.end(index) - x))}
      <rect class="column" x={x - GAP / 2} {width} {height} rx="8" />
    {/each}
    {#if table || large}
      <IndexRuler {axis} {hasSafe} marked={large ? [...subject.entries, ...large.subject] : []} />
    {/if}
    {#each table || large || !hasRuler ? [] : ruler as { x, text } (x)}
      <text class="soft small" {x} y="11">{text}</text>
    {/each}
    {#if explains && legendAt !== undefined}
      <g transform="translate({legendAt} 1)">
        <rect class="unstored" width="22" height="11" rx="3" />
        <text class="soft small explains" x="29" y="10">not stored yet</text>
      </g>
    {:else if legendAt !== undefined}
      <text class="soft small" x={legendAt} y="11">{LEGEND}</text>
    {/if}
    {#each width > 0 ? servers : [] as server, at (server.node.id)}
      {const { node, state, top } = $derived(server)}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
      <!-- biome-ignore lint/a11y/noInteractiveElementToNoninteractiveRole: Enter opens the log -->
      <g
        role="listitem"
        tabindex={at === 0 ? 0 : -1}
        aria-label={label(server)}
        class={{ marked: tool.fault?.id === 'partition' && tool.side.includes(node.id) }}
        data-log={node.id}
        onclick={(event) => open(node, entryAt(event))}
        onkeydown={(event) => {
          if (event.key === 'Enter') open(node, node.last);
        }}
      >
        {#if large}
          <rect class="row" x="1" y={top - 4} width={width - 2} height={server.height} rx="8" />
        {:else}
          <rect
            class="row"
            x="-8"
            y={top - 2}
            width={width + 16}
            height={server.height - 1}
            rx="6"
          />
        {/if}
        {#each server.rows as placed, place (`${placed.row.kind} ${place}`)}
          {const { row, name, y, below, textY, isRemoved } = $derived(placed)}
          {const baseline = $derived(placed.height / 2 + 4.5)}
          <g transform="translate(0 {y})" data-row={isRemoved ? 'removed' : row.kind}>
            {#if large}
              {#if place > 0}
                <text class="soft note" text-anchor="end" x={left - 22} y={baseline}>{name}</text>
              {/if}
            {:else if place === 0}
              <text class={['name', { small: compact }]} y={baseline}>
                {cutName(session.shown.nameOf(node.id), Math.max(28, nameWidth), NAME_SIZE)}
                {#if name && !narrow}
                  <tspan class="soft {state.tone}" dx="3">{name}</tspan>
                {/if}
              </text>
            {:else}
              <path class="belongs" d="M7 -3V{cellHeight / 2}h10" />
              {#if !narrow}
                <text class={['soft note', { small: compact }]} x="24" y={baseline}>{name}</text>
              {/if}
            {/if}
            <g in:fly={slide(isRemoved || row.kind === 'setAside')}>
              <LogRow
                {row}
                {axis}
                {table}
                {hatch}
                carried={isInUse(row) ? carried : undefined}
                holds={(bar) => (large && isCache(row) ? cachedIn(node.id) : heldIn(node.id, bar))}
                isMarked={(index, term) => !isRemoved && isMarked(node.id, index, term)}
                aside={!large && subject.mutesServer(node.id)}
                height={placed.height}
                large={large !== undefined}
                pale={node.status !== 'up' || row.kind === 'setAside'}
                muted={!large && subject.mutesLog(node.id) && !isRemoved}
                removed={isRemoved}
                needed={neededIn(row, node)}
                entryText={(index) => entryText(node.id, index)}
                bind:hovered
              />
            </g>
            {#if below && clearsApplied(placed)}
              <text
                class="soft {large && !narrow ? 'note' : 'small'} {row.tone}"
                x={left}
                y={textY}
              >
                {cutTo(below, width - left, large && !narrow ? 13 : 11.6)}
              </text>
            {:else if below && narrow}
              {const { tone } = $derived(place === 0 ? state : row)}
              <text class="soft small {tone}" x={left} y={textY}>{name}</text>
            {/if}
          </g>
        {/each}
      </g>
    {/each}
    {#if axis.breakAt !== undefined}
      {#each servers.flatMap(({ rows }) => rows) as { y, row } (y)}
        {const x = $derived(axis.breakAt)}
        {const from = $derived(y - 2.5)}
        {const long = $derived(pitch)}
        {#if lastOf(row) > axis.lastCell}
          <g data-axis-break>
            <path class="gap" d="M{x} {from}v{long}h6v{-long}z" />
            <path
              class="edges"
              d="M{x} {from}l2 {long / 4}l-4 {long / 2}l2 {long / 4}m6 0l-2 {-long / 4}l4 {-long /
                2}l-2 {-long / 4}"
            />
          </g>
        {/if}
      {/each}
    {/if}
    <path class="line" d={commitLine} />
  </svg>
  {#if width > 0}
    {@render children?.({ servers, axis, width, height, hasLine: layout.hasLine === true })}
  {/if}
</div>

<style>
.logs {
  min-width: 0;
}
/* The view Logs draws on top of the rows. */
.logs:not([data-strip]) {
  position: relative;
}
.overflows {
  overflow: hidden auto;
}
svg {
  display: block;
  overflow: visible;
  user-select: none;
}
text {
  fill: var(--ink);
  font-size: 14px;
}
.name {
  font-weight: 600;
}
tspan {
  font-weight: 400;
}
.note {
  font-size: 13px;
  font-variant-numeric: tabular-nums;
}
.small {
  font-size: 12px;
}
.soft {
  fill: var(--soft);
}
.warn {
  fill: var(--warn);
}
.bad {
  fill: var(--bad);
}
text:is(.warn, .bad) {
  font-weight: 500;
}
[data-log] {
  cursor: pointer;
  outline: none;
}
.row {
  fill: transparent;
}
.column {
  fill: color-mix(in srgb, var(--ink) 10%, transparent);
}
[data-log]:hover .row {
  fill: color-mix(in srgb, var(--ink) 3%, transparent);
}
[data-log]:is(.marked, :focus-visible) .row {
  stroke: var(--ink);
  stroke-width: 2;
}
.unstored,
.belongs,
.edges {
  fill: none;
  stroke: var(--soft);
  stroke-width: 1.2;
}
.unstored {
  stroke-width: 1.5;
  stroke-dasharray: 3 3;
}
.gap {
  fill: var(--ground);
}
.edges {
  stroke-width: 1;
}
.line {
  fill: none;
  stroke: var(--ink);
  stroke-width: 2.2;
  stroke-linecap: round;
  stroke-linejoin: round;
}
.line,
[data-axis-break] {
  pointer-events: none;
}
</style>
