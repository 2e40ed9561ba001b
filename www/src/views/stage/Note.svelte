<script lang="ts">
import { shorten } from '../../drawing/format';
/**
 * A lesson's note at a server on the stage: a few words, and perhaps a bar for the time that is
 * left.
 */
import { type Box, NOTE } from '../../drawing/geometry';
import type { Note } from '../../state/lessons/lesson';

let { note, server, room }: { note: Note; server: number; room: Box } = $props();

const MAX_LETTERS = 20;
/** The approximate width of a letter, in pixels. */
const LETTER_WIDTH = 6.3;
const LINE_HEIGHT = 13;
const PADDING = 14;

const height = $derived(room.bottom - room.top);
const lines = $derived.by(() => {
  const words = shorten(note.text, MAX_LETTERS).split(' ');
  if (height < NOTE.height + LINE_HEIGHT / 2) return [words.join(' ')];
  const half = Math.floor(words.length / 2);
  return [words.slice(0, half).join(' '), words.slice(half).join(' ')];
});
/** Bars fill their room, so that they can be compared. */
const width = $derived(
  note.left === undefined
    ? Math.max(...lines.map(({ length }) => length)) * LETTER_WIDTH + PADDING
    : room.right - room.left,
);
const box = $derived({ x: -width / 2, height, rx: 6 });
</script>

<g transform="translate({(room.left + room.right) / 2} {room.top})" data-note={server}>
  <rect class="ground" {...box} {width} />
  {#if note.left}
    <rect class="left" {...box} width={width * Math.min(1, note.left)} />
  {/if}
  <rect class="frame" {...box} {width} />
  {#each lines as line, at (at)}
    <text class={{ num: note.left !== undefined }} y={14.7 + at * LINE_HEIGHT}>{line}</text>
  {/each}
</g>

<style>
g {
  pointer-events: none;
}
.ground {
  fill: var(--card);
}
.left {
  fill: color-mix(in srgb, var(--good) 30%, var(--card));
}
.frame {
  fill: none;
  stroke: var(--faint);
}
text {
  text-anchor: middle;
  font-size: 12px;
  font-weight: 550;
  fill: var(--ink);
}
</style>
