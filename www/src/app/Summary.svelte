<script lang="ts">
/** A hidden section of the page that describes the stage to screen readers. */
import {
  cutsText,
  formatCount,
  formatTime,
  leadersText,
  messagesText,
  nodeText,
} from '../drawing/format';
import { getPage } from '../state/context';

const page = getPage();
const { shown, playback } = page.session;

/** While time runs, screen readers read a key event this often, in milliseconds. */
const SPEAK_EVERY = 2_500;

/** How many key events are listed, and among how many recent events they are sought. */
const LATEST = 3;
const RECENT = 300;
let spoken = $state('');
let spokenAt = 0;
/**
 * The id of the last event that was spoken. Of the events skipped since, only the number is spoken.
 */
let lastSpoken = 0;

const events = $derived(
  shown.history.past.slice(-RECENT).filter((event) => event.weight === 'story'),
);
const event = $derived(
  !playback.playing && playback.target === undefined ? page.event : events.at(-1),
);
$effect(() => {
  const text = event?.caption ?? '';
  if (playback.playing && performance.now() - spokenAt < SPEAK_EVERY) return;
  const until = event?.id ?? 0;
  const between = events.filter(({ id }) => id > lastSpoken && id < until).length;
  const skipped = playback.playing && between > 0;
  spokenAt = performance.now();
  spoken = skipped ? `After ${formatCount(between, 'other event')}: ${text}` : text;
  lastSpoken = until;
});
</script>

<section class="visually-hidden" aria-label="Summary">
  <p aria-live="polite">{spoken}</p>
  <p>
    {formatTime(shown.time)}, {playback.playing ? 'playing' : 'paused'}.
    {leadersText(shown.nodes, shown.nameOf)}
  </p>
  <ul aria-label="Servers">
    {#each shown.nodes as node (node.id)}
      <li>{nodeText(node, shown.time, shown.stage, shown.nameOf(node.id))}</li>
    {/each}
  </ul>
  <ul aria-label="Network">
    {#each cutsText(shown.cuts, shown.nameOf) as cut (cut)}
      <li>{cut}</li>
    {/each}
    <li>{messagesText(shown.messages)}</li>
  </ul>
  <ol aria-label="Latest events">
    {#each events.slice(-LATEST) as event (event.id)}
      <li>At {formatTime(event.time)}: {event.caption}</li>
    {/each}
  </ol>
</section>
