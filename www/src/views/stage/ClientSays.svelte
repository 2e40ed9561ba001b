<script lang="ts">
import { cutCommand, cutTo } from '../../drawing/fit-text';
import { answerColor, withoutPadding } from '../../drawing/format';
import { CARD } from '../../drawing/geometry';
/**
 * The text inside a client's card on the stage: its state (`word`), its last command, and the reply
 * (`told`).
 */
import type { StageClient } from '../../engine/core';

let { says, word }: { says: StageClient; word: string } = $props();

const INSET = 11;
const ROOM = CARD.width - 2 * INSET;
/** Widths are estimated a little too high, so a line may count on a part of the margin. */
const SLACK = 7;
const line = (text: string): string => cutCommand(withoutPadding(text), ROOM + SLACK, 13);
</script>

<g transform="translate({INSET - CARD.width / 2} {-CARD.height / 2})">
  <text class="name" y="19">c{says.id}</text>
  {#if says.lock}
    <g class="lock" data-lock>
      <path d="M26 13v-2.5a3 3 0 0 1 6 0V13" />
      <rect x="24" y="12.5" width="10" height="7.5" rx="1.5" />
      <text x="39" y="19">{says.lock}</text>
    </g>
  {:else}
    <text class="aside" x="22" y="19">{word}</text>
  {/if}
  {#if says.command}
    <text class={['doing', { waits: says.isOfOldCluster }]} y="38">{line(says.command)}</text>
    <text
      class={['reply', { waits: says.waits || says.isOfOldCluster }]}
      style:--answer={answerColor(says)}
      y="56"
      data-told
    >
      {line(says.told)}
    </text>
    {#if says.previous}
      <text class="aside" x={ROOM} y="56" text-anchor="end">
        {cutTo(`last: ${says.previous}`, 58, 12)}
      </text>
    {/if}
  {:else}
    <text class="aside" y="38">{says.told || 'has sent nothing yet'}</text>
  {/if}
</g>

<style>
text {
  white-space: pre;
  font-size: 13px;
  fill: var(--ink);
}
.name {
  font-size: 14px;
  font-weight: 700;
}
.aside {
  font-size: 12px;
  fill: var(--soft);
}
.reply {
  font-weight: 600;
  fill: var(--answer);
}
.waits {
  font-weight: 400;
  fill: var(--soft);
}
.lock :is(text, rect) {
  font-weight: 600;
  fill: var(--conflict, var(--ink));
}
path {
  fill: none;
  stroke: var(--conflict, var(--ink));
  stroke-width: 1.6;
}
</style>
