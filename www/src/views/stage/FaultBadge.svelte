<script lang="ts">
/**
 * A badge on the edge of a server's circle that says what is wrong with its disk, clock or
 * messages.
 */
import Clock from '@lucide/svelte/icons/clock';
import Funnel from '@lucide/svelte/icons/funnel';
import HardDrive from '@lucide/svelte/icons/hard-drive';
import { capitalize } from '../../drawing/format';

interface Props {
  part: 'disk' | 'clock' | 'messages';
  /** The fault in one word, such as `slow`. */
  word: string;
  radius: number;
}
let { part, word, radius }: Props = $props();

const Icon = $derived({ disk: HardDrive, clock: Clock, messages: Funnel }[part]);
/** Whether the word is shown. A small server has room for the icon alone. */
const showsWord = $derived(radius > 40 && part !== 'messages');
const halfWidth = $derived(word.length > 4 ? 22 : 18);
/**
 * The badge ends before the cache beside its server begins, and stays above the word for the role.
 */
const x = $derived((part === 'disk' ? -1 : 1) * (radius + (showsWord ? 18 - halfWidth : 2)));
const place = $derived(
  part === 'messages' ? `${-radius * 0.6} ${-radius * 0.9}` : `${x} ${showsWord ? -12 : 0}`,
);
</script>

<g transform="translate({place})" data-fault-badge="{part} {word}">
  <title>{capitalize(part)}: {word}</title>
  {#if showsWord}
    <rect x={-halfWidth} y="-19" width={2 * halfWidth} height="38" rx="9" />
    <Icon x="-9" y="-16.5" size={18} />
    <text y="13">{word}</text>
  {:else}
    <rect x="-11" y="-11" width="22" height="22" rx="7" />
    <g transform="scale(0.8)"><Icon x="-9" y="-9" size={18} /></g>
  {/if}
</g>

<style>
g {
  color: var(--warn);
}
rect {
  fill: var(--card);
  stroke: currentColor;
  stroke-width: 1.5;
}
text {
  text-anchor: middle;
  font-size: 12px;
  font-weight: 600;
  fill: currentColor;
}
</style>
