<script lang="ts">
/**
 * The beginning of Why? for a reply, a key or a failed check: the cause in a sentence, and the
 * events that it consists of, newest first.
 */
import { formatTime, withoutPadding } from '../../drawing/format';
import type { Diagnosis } from '../../engine/core';
import { getPage } from '../../state/context';
import Words from '../../ui/Words.svelte';
import ShowRule from '../../views/ShowRule.svelte';

let { diagnosis }: { diagnosis: Diagnosis } = $props();
const { focus } = getPage();
</script>

<p class="sentence" data-judgment={diagnosis.judgment}>
  <b><Words text={withoutPadding(diagnosis.verdict)} /></b>
  <span><Words text={withoutPadding(diagnosis.cause)} /></span>
</p>
{#if diagnosis.links.length > 0}
  <ol aria-label="The cause">
    {#each diagnosis.links as { event, time, title, detail, deviation }, at (at)}
      <li class={{ deviation }}>
        <button
          data-chain-link={event}
          aria-current={event === focus.event ? 'step' : undefined}
          onclick={() => focus.select(event, time)}
        >
          <b><Words text={withoutPadding(title)} /></b>
          <span class="small detail"
            >{[formatTime(time), withoutPadding(detail)].filter(Boolean).join(' · ')}</span
          >
        </button>
        {#if deviation}
          <div class="rule small"><ShowRule event={deviation} look="link" /></div>
        {/if}
      </li>
    {/each}
  </ol>
{/if}

<style>
.sentence,
button {
  overflow-wrap: anywhere;
}
/* A value may differ from another only in its spaces. */
span,
b {
  white-space: pre-wrap;
}
b {
  font-weight: 600;
}
ol {
  margin: 14px -8px 0;
}
li {
  position: relative;
}
/* The dot of a link, and the line to the next one. */
li::before,
li:not(:last-child)::after {
  content: "";
  position: absolute;
  pointer-events: none;
}
li::before {
  top: 11px;
  left: 8px;
  z-index: 1;
  box-sizing: border-box;
  width: 12px;
  height: 12px;
  border: 2px solid var(--soft);
  border-radius: 50%;
  background: var(--card);
}
li:not(:last-child)::after {
  top: 17px;
  left: 13px;
  width: 2px;
  height: 100%;
  background: var(--line);
}
li:has([aria-current])::before {
  border-color: var(--ink);
  background: var(--ink);
}
li.deviation::before {
  border-color: var(--bad);
  background: var(--bad);
}
button {
  display: grid;
  gap: 0;
  justify-content: stretch;
  width: 100%;
  height: auto;
  min-height: var(--target);
  padding: 7px 8px 7px 32px;
  font-size: 14px;
  line-height: 1.4;
  text-align: left;
  white-space: normal;
}
.detail {
  color: var(--soft);
  font-weight: 400;
}
.deviation .detail {
  color: var(--bad);
}
.rule {
  margin: -6px 0 0 32px;
}
</style>
