<script lang="ts">
/**
 * The view Logs, in which the logs fill the stage. `LogStrip` draws the rows. This file adds each
 * row's server and marks, the step's subject, the clients and a legend.
 */
import AlarmClock from '@lucide/svelte/icons/alarm-clock';
import { offersTimeout } from '../../state/commands/elections';
import { serverMenu } from '../../state/commands/menus';
import { getPage } from '../../state/context';
import LogStrip from '../time/LogStrip.svelte';
import LogClients from './LogClients.svelte';
import LogHead from './LogHead.svelte';
import LogLegend from './LogLegend.svelte';
import LogMarks from './LogMarks.svelte';
import LogSubject from './LogSubject.svelte';

/** `hasSwitch` says whether the view switch takes the top right corner. */
let { hasSwitch = false }: { hasSwitch?: boolean } = $props();
const page = getPage();
const { session, story, subject, figure, keys, walkthroughs, lessons, panel, focus } = page;
const { shown } = session;

/** The room left of the cells, and right of them for the next index or a button, in pixels. */
const ROOM = {
  wide: { left: 160, right: 52, button: 84 },
  narrow: { left: 104, right: 14, button: 38 },
};

let width = $state(0);
let height = $state(0);
const narrow = $derived(width < 660);
const room = $derived(ROOM[narrow ? 'narrow' : 'wide']);

const hasTimeoutButtons = $derived(
  shown.stage?.areTimersHeld === true &&
    !walkthroughs.isOnTour &&
    !story.isPreparing &&
    !(story.isShown && !story.generated),
);
/** The decision of the step, or else the one that Why? explains, while its moment is shown. */
const evidence = $derived(
  (figure.time === undefined ? figure.whyEvidence : undefined) ?? story.present?.evidence,
);
/** The entries that the step compares, or else the one to which Why? traces a reply or a key. */
const outlined = $derived.by(() => {
  const traced = panel.shown === 'why' ? focus.diagnosis?.entry : undefined;
  return evidence?.compared?.entries ?? (traced ? [traced] : []);
});
/** The indexes that must not fold, besides those that the step names. */
const unfolded = $derived([
  ...outlined.map(({ index }) => index),
  ...(subject.reached?.needed.map(({ index }) => index) ?? []),
  ...(subject.reached?.removed.flatMap(({ entries }) => entries[0]?.first ?? []) ?? []),
]);

$effect(() => {
  keys.drawnRows = 1;
});

function oncontextmenu(event: MouseEvent): void {
  const row = event.target instanceof Element && event.target.closest('[data-log], [data-node]');
  const id = row && (row.getAttribute('data-log') ?? row.getAttribute('data-node'));
  const node = shown.nodes[Number(id) - 1];
  if (node === undefined) return;
  event.preventDefault();
  const at = { x: event.clientX, y: event.clientY };
  page.menu = { label: shown.nameOf(node.id), entries: serverMenu(page, node), at };
}
</script>

<section
  class={{ narrow, 'has-switch': hasSwitch }}
  aria-label="The logs"
  bind:clientWidth={width}
  {oncontextmenu}
>
  <header><LogClients {narrow} /></header>
  <div class="rows" bind:clientHeight={height}>
    {#if height > 0}
      <LogStrip
        large={{
          height,
          left: room.left,
          right: hasTimeoutButtons ? room.button : room.right,
          subject: unfolded,
        }}
      >
        {#snippet children(drawn)}
          <svg width={drawn.width} height={drawn.height} role="group" aria-label="The servers">
            <LogSubject
              {drawn}
              {evidence}
              {outlined}
              right={drawn.width - (hasTimeoutButtons ? room.button : 0)}
            />
            {#each drawn.servers as server (server.node.id)}
              <LogHead {server} {narrow} note={lessons.picture.notes[server.node.id - 1]?.text} />
              <LogMarks {server} {drawn} />
            {/each}
          </svg>
          {#each hasTimeoutButtons ? drawn.servers : [] as { node, top, rows } (node.id)}
            {#if offersTimeout(session, node)}
              <button
                class="quiet"
                aria-label="Time out n{node.id}"
                style:top="{top + (rows[0]?.height ?? 0) / 2}px"
                onclick={() => session.actions.act({ do: 'time_out', node: node.id })}
              >
                {#if narrow}
                  <AlarmClock />
                {:else}
                  Time out
                {/if}
              </button>
            {/if}
          {/each}
        {/snippet}
      </LogStrip>
    {/if}
  </div>
  <LogLegend {narrow} isBrief={width < 850} />
</section>

<style>
section {
  position: absolute;
  inset: 0;
  display: grid;
  grid-template: auto minmax(0, 1fr) auto / minmax(0, 1fr);
  padding: 8px 16px;
}
.narrow {
  padding: 4px 6px;
}
.has-switch header {
  height: 42px;
  padding-right: var(--switch);
}
.rows {
  min-height: 0;
}
svg {
  position: absolute;
  top: 0;
  left: 0;
  overflow: visible;
  pointer-events: none;
  user-select: none;
}
svg :global(:is([data-node], [data-message], [data-tip])) {
  pointer-events: auto;
}
button.quiet {
  position: absolute;
  right: 0;
  height: 30px;
  min-height: 0;
  padding: 0 9px;
  border-radius: 8px;
  font-size: 13px;
  white-space: nowrap;
  translate: 0 -50%;
}
.narrow button.quiet {
  width: 34px;
  min-width: 0;
  padding: 0;
  justify-content: center;
}
/* It is drawn small, but is as easy to hit as other buttons. */
button::after {
  position: absolute;
  inset: calc((30px - var(--target)) / 2) -5px;
  content: "";
}
</style>
