<script lang="ts">
import {
  cutsText,
  formatCount,
  formatTime,
  leadersText,
  messagesText,
  nodeText,
} from '../drawing/words';
import { getPage } from './page.svelte';

/** Describes the stage for screen readers. */
const { session, lessons } = getPage();

/** While time runs, screen readers read a key event this often, in milliseconds. */
const SPEAK_EVERY = 2_500;

const LATEST = 3;
const RECENT = 300;
let spoken = $state('');
let spokenAt = 0;
/** The last event that was spoken. Those before the next one are only counted. */
let lastSpoken = 0;

const events = $derived(
  session.history.past.slice(-RECENT).filter((event) => event.weight === 'story'),
);
const event = $derived(
  !session.playing && session.target === undefined ? lessons.present : events.at(-1),
);
$effect(() => {
  const text = event?.caption ?? '';
  if (session.playing && performance.now() - spokenAt < SPEAK_EVERY) return;
  const until = event?.id ?? 0;
  const between = events.filter(({ id }) => id > lastSpoken && id < until).length;
  const skipped = session.playing && between > 0;
  spokenAt = performance.now();
  spoken = skipped ? `${text}, after ${formatCount(between, 'other event')}` : text;
  lastSpoken = until;
});
</script>

<section class="visually-hidden" aria-label="Summary">
  <p aria-live="polite">{spoken}</p>
  <p>
    {formatTime(session.time)}, {session.playing ? 'playing' : 'paused'}.
    {leadersText(session.nodes)}
  </p>
  <ul aria-label="Servers">
    {#each session.nodes as node (node.id)}
      <li>{nodeText(node, session.time)}</li>
    {/each}
  </ul>
  <ul aria-label="Network">
    {#each cutsText(session.cuts) as cut (cut)}
      <li>{cut}</li>
    {/each}
    <li>{messagesText(session.messages)}</li>
  </ul>
  <ol aria-label="Latest events">
    {#each events.slice(-LATEST) as event (event.id)}
      <li>At {formatTime(event.time)}: {event.caption}</li>
    {/each}
  </ol>
</section>
