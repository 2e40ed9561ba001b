<script lang="ts">
/**
 * The view Requests: a bar for each request until its answer, and a line for one order that
 * explains all answers.
 */
import ChevronDown from '@lucide/svelte/icons/chevron-down';
import List from '@lucide/svelte/icons/list';
import { untrack } from 'svelte';
import { formatCount, formatTime, numberWord } from '../../drawing/format';
import {
  type Bar,
  contradictionReason,
  type LabeledRequest,
  layoutRequests,
  requestText,
} from '../../drawing/request-chart';
import { pixelAt, type TimeAxis, ticks, timeAt } from '../../drawing/time-axis';
import type { MenuEntry } from '../../state/commands/menus';
import { getPage } from '../../state/context';
import { RequestHistory } from '../../state/session/requests.svelte';
import { runsDown } from '../../ui/phone';
import { pointIn } from '../../ui/scale.svelte';
import { PAN_ZOOM_KEYS, panAndZoom, panZoomKeys } from '../pan-zoom';
import RequestList from './RequestList.svelte';
import ViewHeader from './ViewHeader.svelte';

const page = getPage();
const { session } = page;
const requests = untrack(() => new RequestHistory(session));

/** How many keys the menu lists. The others are in a submenu. */
const KEYS_IN_MENU = 8;
/** The length of axis that a request and its label need, in pixels. */
const REQUEST_LENGTH = 110;
/** With more requests than this, the line through them is thin. */
const MANY_REQUESTS = 30;
const MIN_NAMED_LENGTH = 200;

let asList = $state(false);
let width = $state(0);
let height = $state(0);
/** The size of the whole view; `width` and `height` are those of the rows. */
let viewWidth = $state(0);
let viewHeight = $state(0);
const vertical = $derived(runsDown(viewWidth, viewHeight));

const axis: TimeAxis = $derived({
  span: requests.span,
  vertical,
  begin: vertical ? 44 : 104,
  end: vertical ? height - 12 : width - 40,
});
const times = $derived(ticks(axis));
const room = $derived(
  vertical ? { first: 26, last: width - 84 } : { first: 64, last: height - 56 },
);
/**
 * What was laid out last. While time runs, that drawing is only shifted until new requests come.
 */
let drawn = $state.raw({
  span: requests.span,
  time: session.shown.time,
  operations: requests.operations,
});
$effect.pre(() => {
  const { span, operations } = requests;
  const { time } = session.shown;
  const { moving } = session.playback;
  const before = untrack(() => drawn);
  const length = span.to - span.from;
  const isClose =
    Math.abs(before.span.to - before.span.from - length) < 1 &&
    Math.abs(before.span.from - span.from) < length / 3;
  if (!isClose || operations !== before.operations || (!moving && time !== before.time))
    drawn = { span, time, operations };
});
const drawnAxis = $derived({ ...axis, span: drawn.span });
const chart = $derived(layoutRequests(drawn.operations, drawnAxis, room, drawn.time));
/** How far the drawing has moved, in pixels. */
const shift = $derived(pixelAt(axis, drawn.span.from) - axis.begin);
/**
 * Whether there are so many rows that they are drawn plainly. Round corners and dashes take most of
 * the time.
 */
const thin = $derived(chart.gap < 24);
const dotSize = $derived.by(() => {
  if (thin) return 4;
  return chart.bars.length > MANY_REQUESTS ? 7 : 9;
});
/** Only the rows that are scrolled into view are drawn, and some beyond them. */
const SCROLL_STEP = 70;
let scrolled = $state(0);
const isInView = ({ across }: { across: number }): boolean =>
  across > scrolled - SCROLL_STEP && across < scrolled + (vertical ? width : height) + SCROLL_STEP;
const bars = $derived(chart.bars.filter(isInView));
const answered = $derived(bars.filter(({ operation }) => operation.ended !== undefined));
const unanswered = $derived(bars.filter(({ operation }) => operation.ended === undefined));
const order = $derived(chart.order.filter(isInView));
const rowCount = $derived(chart.rows.length);
const breadth = $derived(Math.max(vertical ? width : height, chart.breadth + (vertical ? 90 : 40)));
const now = $derived(pixelAt(axis, session.shown.time));
const isNowVisible = $derived(now >= axis.begin - 1 && now <= axis.end + 1);

const view = $derived(requests.view);
/** The contradiction that was chosen, or else the newest. */
const contradiction = $derived(view?.contradictions.at(requests.contradiction ?? -1));
const members = $derived(new Set(contradiction?.operations));
const reason = $derived(contradiction && contradictionReason(contradiction, requests.operations));
/** The bars of the contradicted request, and of the earlier one whose effect its answer ignores. */
const wrong = $derived(chart.bars.find(({ operation }) => operation.id === reason?.wrong.id));
const before = $derived(chart.bars.find(({ operation }) => operation.id === reason?.before?.id));

/** The position of the order line's label, on its longest stretch between two requests of a row. */
const orderName = $derived.by(() => {
  if (vertical) return undefined;
  const parts = chart.order.flatMap(({ operation, across }, index) => {
    const next = chart.order[index + 1];
    if (next?.across !== across || operation.ended === undefined) return [];
    const from = Math.max(axis.begin, pixelAt(drawnAxis, operation.ended));
    const to = Math.min(axis.end, pixelAt(drawnAxis, next.operation.began));
    return [{ x: (from + to) / 2, y: across + 18, length: to - from }];
  });
  const longest = parts.sort((a, b) => b.length - a.length)[0];
  return longest && longest.length > MIN_NAMED_LENGTH ? { x: longest.x, y: longest.y } : undefined;
});

$effect(() => {
  void [
    session.shown.step,
    session.shown.run,
    session.shown.scenario?.actions,
    requests.key,
    requests.contradiction,
  ];
  void requests.until;
  untrack(() => requests.refresh());
});
$effect(() => () => requests.stop());
$effect(() => {
  void session.shown.time;
  requests.room = Math.max(
    8,
    Math.round((rowCount * (vertical ? height : width)) / REQUEST_LENGTH),
  );
  untrack(() => requests.follow());
});
$effect(() => {
  void session.shown.opened;
  untrack(() => requests.choose('', undefined));
});
$effect(() => {
  page.notice = contradiction && {
    text: 'These answers contradict each other.',
    tip: contradiction.why,
    ...(requests.contradiction === undefined
      ? {
          button: `${vertical ? 'Only' : 'Show only'} these ${numberWord(contradiction.operations.length)}`,
          run: () => requests.choose('', (view?.contradictions.length ?? 1) - 1),
        }
      : { button: 'Show all', run: () => requests.choose('', undefined) }),
  };
  return () => {
    page.notice = undefined;
  };
});

/** Converts a position along and across the time axis into SVG coordinates. */
const point = (along: number, across: number): string =>
  vertical ? `${across} ${along}` : `${along} ${across}`;
const positionAt = (along: number, across: number): { x: number; y: number } =>
  vertical ? { x: across, y: along } : { x: along, y: across };
const box = (begin: number, end: number, across: number, thickness: number) => ({
  ...positionAt(begin, across - thickness / 2),
  width: vertical ? thickness : Math.max(0, end - begin),
  height: vertical ? Math.max(0, end - begin) : thickness,
});

/** Returns the path of a line across all rows at a moment. */
const momentPath = (along: number): string =>
  `M${point(along, vertical ? 26 : 12)}L${point(along, breadth - (vertical ? 60 : 22))}`;

const seekToReply = (request: LabeledRequest): void => {
  void session.playback.seek(request.ended ?? request.began);
};
/** Goes to the answer of a request, or else to the moment under the pointer. */
function onclick(event: MouseEvent & { currentTarget: HTMLElement }): void {
  const target = event.target instanceof Element ? event.target : undefined;
  const id = Number(target?.getAttribute('data-operation') ?? 0);
  const clicked = requests.operations.find((operation) => operation.id === id);
  const along = pointIn(event.currentTarget, event)[vertical ? 'y' : 'x'];
  if (clicked) seekToReply(clicked);
  else void session.playback.seek(timeAt(axis, along));
}

function menu(): MenuEntry[] {
  const { key: shown, contradiction: chosen } = requests;
  const keys = (view?.keys ?? []).map(({ key, operations }) => ({
    name: `${key} (${operations})`,
    checked: key === shown,
    run: () => requests.choose(key, undefined),
  }));
  const contradictionItems = (view?.contradictions ?? []).map(({ time }, index) => ({
    name: formatTime(time),
    checked: index === chosen,
    run: () => requests.choose('', index),
  }));
  const notes = [
    view && view.undecided > 0 && `The check gave up ${formatCount(view.undecided, 'time')}.`,
    view &&
      view.dropped > 0 &&
      `${formatCount(view.dropped, 'older request')}: go back in time to see them.`,
  ];
  return [
    {
      name: 'All keys',
      checked: shown === '' && chosen === undefined,
      run: () => requests.choose('', undefined),
    },
    ...keys.slice(0, KEYS_IN_MENU),
    ...(keys.length > KEYS_IN_MENU
      ? [{ name: 'Other keys', entries: keys.slice(KEYS_IN_MENU) }]
      : []),
    ...(contradictionItems.length > 0
      ? [{ name: 'Contradictions', entries: contradictionItems }]
      : []),
    'line',
    { name: 'Newest requests', run: () => requests.fit() },
    { name: 'Earlier requests', run: () => requests.pan(requests.span.from - requests.span.to) },
    { name: 'Whole run', run: () => requests.show(requests.whole) },
    ...notes.flatMap((text) => (text ? [{ text }] : [])),
  ];
}
</script>

{#snippet request({ operation, begin, end, across }: Bar)}
  {const place = $derived(box(begin, end, across, chart.thickness))}
  <rect
    class={['bar', operation.fate, { writes: operation.writes, member: members.has(operation.id) }]}
    rx={thin ? 0 : 6}
    x={place.x}
    y={place.y}
    width={place.width}
    height={place.height}
    data-operation={operation.id}
    data-fate={operation.fate}
    data-tip={requestText(operation)}
  />
{/snippet}

<section
  aria-label="Requests"
  class={{ vertical, thin }}
  bind:clientWidth={viewWidth}
  bind:clientHeight={viewHeight}
>
  <ViewHeader
    explains={asList || requests.operations.length === 0
      ? ''
      : `Bars last from request to answer; writes are filled.${requests.operations.every(({ point }) => point == null) ? '' : `\n${thin ? 'Dots are' : 'The line joins'} the moments at which they took effect.`}`}
  >
    <button
      class="lifted"
      aria-haspopup="menu"
      onclick={(event) => page.toggleMenu(event.currentTarget, 'Requests', menu())}
    >
      <span class="key" translate={requests.key === '' ? 'yes' : 'no'}
        >{requests.key === '' ? 'All keys' : requests.key}</span
      >
      <ChevronDown />
    </button>
    <button
      class="lifted"
      aria-label="As a list"
      data-tip="As a list"
      aria-pressed={asList}
      onclick={() => (asList = !asList)}
    >
      <List />{viewWidth > 900 ? 'As a list' : ''}
    </button>
  </ViewHeader>
  {#if requests.operations.length === 0}
    <div class="none">
      {#if requests.key !== ''}
        <p class="soft">No requests for this key yet.</p>
      {:else}
        <p class="soft">No requests yet.</p>
        <button class="quiet" onclick={() => session.select({ client: 1 })}>Send a request</button>
      {/if}
    </div>
  {:else if asList}
    <RequestList
      operations={requests.operations}
      {members}
      why={contradiction?.why}
      onpick={seekToReply}
    />
  {:else}
    <svg class="times" aria-hidden="true">
      {#each times as tick (tick.text)}
        <text x={vertical ? 12 : tick.at} y={vertical ? tick.at + 4 : 14}>{tick.text}</text>
      {/each}
    </svg>
    <!-- Its keys zoom and pan; everything that can be clicked in it is in the list, too. -->
    <!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
    <div
      class="rows"
      role="group"
      tabindex="0"
      aria-label="{formatCount(chart.bars.length, 'request')}, {formatTime(
        axis.span.from,
      )} to {formatTime(axis.span.to)}"
      aria-keyshortcuts={PAN_ZOOM_KEYS}
      {onclick}
      onkeydown={panZoomKeys(requests)}
      {@attach panAndZoom(requests, () => axis)}
      onscroll={({ currentTarget: { scrollLeft, scrollTop } }) => {
        scrolled = Math.round((vertical ? scrollLeft : scrollTop) / SCROLL_STEP) * SCROLL_STEP;
      }}
      bind:clientWidth={width}
      bind:clientHeight={height}
    >
      <svg
        aria-hidden="true"
        width={vertical ? breadth : width}
        height={vertical ? height : breadth}
        data-from={Math.round(axis.span.from)}
        data-to={Math.round(axis.span.to)}
      >
        <clipPath id="visible-time">
          <rect {...box(axis.begin - 12, axis.end + 40, breadth / 2, breadth)} />
        </clipPath>
        {#each times as tick (tick.text)}
          <path class="grid" d={momentPath(tick.at)} />
        {/each}
        {#each chart.rows as row (row.client)}
          <path class="lane" d="M{point(axis.begin, row.across)}L{point(axis.end, row.across)}" />
          <text
            class={['name', { small: thin }]}
            text-anchor={vertical ? 'middle' : 'start'}
            {...vertical ? { x: row.across, y: 18 } : { x: 40, y: row.across + (thin ? 4 : 5.5) }}
          >
            c{row.client}
          </text>
        {/each}
        <clipPath id="until-now">
          <rect {...box(-width, now - shift, breadth / 2, breadth)} />
        </clipPath>
        <g clip-path="url(#visible-time)">
          <g transform="translate({point(shift, 0)})">
            {#each answered as bar (bar.operation.id)}
              {@render request(bar)}
            {/each}
            <g clip-path="url(#until-now)">
              {#each unanswered as bar (bar.operation.id)}
                {@render request(bar)}
              {/each}
            </g>
            <!-- Through very many rows, the line would hide the requests. -->
            {#if !thin && order.length > 1}
              <path
                class={['order', { thin: chart.bars.length > MANY_REQUESTS }]}
                d="M{order.map(({ along, across }) => point(along, across)).join('L')}"
              />
            {/if}
            {#if orderName}
              <text class="label soft" text-anchor="middle" {...orderName}>
                took effect in this order
              </text>
            {/if}
            <path
              class="points"
              data-points={order.length}
              stroke-width={dotSize}
              d={order.map(({ along, across }) => `M${point(along, across)}h0`).join('')}
            />
            {#if wrong && before}
              {const side = $derived(Math.sign(before.across - wrong.across))}
              <path
                class="reason"
                d="M{point(before.end, before.across - (side * chart.thickness) / 2)}L{point(
                  wrong.begin,
                  wrong.across + (side * chart.thickness) / 2,
                )}"
              />
            {/if}
          </g>
        </g>
        {#if requests.selection}
          {const { from, to } = $derived(requests.selection)}
          <rect
            class="selection"
            {...box(pixelAt(axis, from), pixelAt(axis, to), breadth / 2, breadth)}
          />
        {/if}
        {#if isNowVisible}
          <rect
            class="future"
            {...box(now, axis.end + (vertical ? 10 : 36), breadth / 2, breadth)}
          />
          <path class="now" d={momentPath(now)} />
          <circle r="5" cx={positionAt(now, 12).x} cy={positionAt(now, 12).y} />
        {:else if now > axis.end}
          <path class="now beyond" d={momentPath(axis.end)} />
          <text
            class="label"
            text-anchor={vertical ? 'start' : 'end'}
            {...vertical ? { x: 26, y: axis.end - 8 } : { x: axis.end - 8, y: 20 }}
          >
            now: {formatTime(session.shown.time)}
          </text>
        {/if}
        <g clip-path="url(#visible-time)">
          <g transform="translate({point(shift, 0)})">
            {#each chart.labels as { operation, text, along, across, ends } (operation.id)}
              <text
                class={[
                  'label',
                  {
                    member: members.has(operation.id),
                    later: operation.began > drawn.time,
                    wrong: operation.fate === 'contradicted',
                  },
                ]}
                text-anchor={ends ? 'end' : 'start'}
                x={vertical ? across + chart.thickness / 2 + 7 : along}
                y={vertical
                  ? along + 13
                  : across - (chart.gap < 46 ? -4.5 : chart.thickness / 2 + 10)}
              >
                {text}
              </text>
            {/each}
            {#if wrong && reason && !vertical}
              {const below = $derived(before === undefined || before.across >= wrong.across)}
              {const fits = $derived(wrong.begin - reason.text.length * 7 > axis.begin)}
              <text
                class="label why"
                text-anchor={fits ? 'end' : 'start'}
                x={wrong.begin - (fits ? 14 : 0)}
                y={wrong.across + (below ? chart.thickness / 2 + 19 : -chart.thickness / 2 - 30)}
              >
                {reason.text}
              </text>
            {/if}
          </g>
        </g>
      </svg>
    </div>
  {/if}
</section>

<style>
section {
  display: grid;
  grid-template: 72px minmax(0, 1fr) 44px / minmax(0, 1fr);
  flex: 1;
  min-height: 0;
}
.key {
  max-width: 240px;
  overflow: hidden;
  text-overflow: ellipsis;
}
.none {
  display: grid;
  gap: 12px;
  place-items: center;
  place-self: center;
}
.rows {
  grid-area: 2 / 1;
  overflow: auto;
}
.times {
  grid-area: 3 / 1;
  width: 100%;
  height: 100%;
}
.rows > svg {
  display: block;
  cursor: pointer;
  touch-action: pan-y;
  user-select: none;
}
.vertical .rows > svg {
  touch-action: pan-x;
}
.rows:focus-visible {
  outline-offset: -2px;
}
text {
  fill: var(--ink);
  pointer-events: none;
}
.times text {
  font-size: 12px;
  font-variant-numeric: tabular-nums;
  fill: var(--soft);
  text-anchor: middle;
}
.vertical .times text {
  text-anchor: start;
}
.name {
  font-size: 16px;
  font-weight: 700;
}
.name.small {
  font-size: 12px;
  font-weight: 600;
}
.label {
  white-space: pre;
  font-size: 13px;
  font-weight: 500;
  paint-order: stroke;
  stroke: var(--stage);
  stroke-width: 5px;
  stroke-linejoin: round;
}
.label.soft {
  font-weight: 400;
  fill: var(--soft);
}
.label.member {
  font-weight: 600;
}
.label.later {
  opacity: 0.4;
}
.vertical .label {
  font-size: 12px;
}
.label.wrong,
.label.why {
  fill: var(--bad);
}
path {
  fill: none;
  pointer-events: none;
}
.grid {
  stroke: var(--line);
}
.lane {
  stroke: var(--line);
  stroke-width: 2;
}
.bar {
  fill: var(--stage);
  stroke: var(--faint);
  stroke-width: 1.5;
}
.bar.writes {
  fill: color-mix(in srgb, var(--ink) 16%, var(--stage));
}
.bar:is(.unknown, .inFlight, .notApplied, .maybeStale, .undecided) {
  stroke-dasharray: 4 3;
}
.thin .bar {
  stroke-dasharray: none;
}
.bar.member {
  stroke: var(--bad);
  stroke-width: 2;
}
.bar.contradicted {
  fill: color-mix(in srgb, var(--bad) 20%, var(--stage));
  stroke: var(--bad);
  stroke-width: 2;
}
.bar:hover {
  stroke: var(--ink);
}
.order {
  stroke: var(--ink);
  stroke-width: 2;
  stroke-linejoin: round;
}
.order.thin {
  stroke-width: 1.2;
  opacity: 0.6;
}
circle {
  fill: var(--ink);
  pointer-events: none;
}
.points {
  stroke: var(--ink);
  stroke-linecap: round;
}
.reason {
  stroke: var(--bad);
  stroke-width: 2;
  stroke-dasharray: 1 6;
  stroke-linecap: round;
}
.selection {
  fill: var(--hover);
  pointer-events: none;
}
.future {
  fill: var(--stage);
  opacity: 0.6;
  pointer-events: none;
}
.now {
  stroke: var(--ink);
  stroke-width: 2;
}
.beyond {
  stroke-dasharray: 2 6;
}
/* On phones, time runs down. */
.vertical {
  grid-template: minmax(52px, auto) minmax(0, 1fr) / 44px minmax(0, 1fr);
}
.vertical > :global(header) {
  grid-column: 1 / 3;
}
.vertical .rows {
  grid-area: 2 / 2;
}
.vertical .times {
  grid-area: 2 / 1;
}
@media (max-height: 499px) {
  section {
    grid-template-rows: 52px minmax(0, 1fr) 18px;
  }
}
</style>
