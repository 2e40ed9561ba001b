<script lang="ts">
import type { DecisionView, QuotedLine } from '../../engine/core';

/**
 * The Rust source of a rule. The lines that decided an event are marked, with the values that they
 * compared.
 */
let { lines, decision }: { lines: QuotedLine[]; decision: DecisionView | undefined } = $props();

const COMMENT = /^\s*\/{2,3}/;
/** The lines of one comment or string are one row, so that they wrap as a whole. */
const rows = $derived.by(() => {
  const merged: { texts: string[]; indent: number; isComment: boolean; isMarked: boolean }[] = [];
  for (const { text, isMarked } of lines) {
    const isComment = COMMENT.test(text);
    const last = merged.at(-1);
    if (isComment && last?.isComment) last.texts.push(text.trim());
    else if (last?.texts[0]?.endsWith('\\'))
      last.texts = [last.texts[0].slice(0, -1) + text.trim()];
    else merged.push({ texts: [text.trim()], indent: text.search(/\S/), isComment, isMarked });
  }
  return merged;
});
const code = $derived(rows.filter((row) => row.isMarked && !row.isComment));
/** The line that gives the rule's answer. */
const answer = $derived(code.find((row) => row.texts[0]?.includes(decision?.reason ?? '')));

/** Scrolls to the marked lines, and again when the room for them changes. */
function reveal(listing: HTMLElement): () => void {
  const observer = new ResizeObserver(() => {
    const marked = [...listing.querySelectorAll('.marked')];
    for (const row of [marked[0], marked.at(-1)]) row?.scrollIntoView({ block: 'nearest' });
  });
  observer.observe(listing.closest('.scrolls') ?? listing);
  return () => observer.disconnect();
}
</script>

<div class={['listing', { ignored: decision?.isIgnored }]} {@attach reveal}>
  {#each rows as row (row)}
    {const [first, ...rest] = $derived(row.texts)}
    <div class={['line', { marked: row.isMarked }]} style:--indent={row.indent}>
      {#if row === code[0]}
        <span class="visually-hidden">The deciding lines:</span>
      {/if}
      {#if row.isComment}
        <!-- biome-ignore format: white space would show -->
        <span class="text mono soft">{first}{#each rest as text (text)}<span class="slashes"><br>{COMMENT.exec(text)?.[0]}</span>{text.replace(COMMENT, '')}{/each}</span>
      {:else}
        <code class={['text', { answer: row === answer }]}>{first}</code>
      {/if}
      {#if row === code.at(-1) && decision?.numbers}
        <b data-numbers>{decision.numbers}</b>
      {/if}
      {#if row === code.at(-1) && decision?.isIgnored}
        <b class="alone">the injected bug ignores this</b>
      {/if}
    </div>
  {/each}
</div>

<style>
.listing {
  --mark: var(--warn);
  container-type: inline-size;
  margin-inline: -6px;
  padding-block: 8px;
  border-radius: 8px;
  background: color-mix(in srgb, var(--ink) 4%, transparent);
}
.ignored {
  --mark: var(--bad);
}
.line {
  position: relative;
  display: flex;
  flex-wrap: wrap;
  column-gap: 16px;
  padding-inline: 12px 8px;
  line-height: 18px;
  scroll-margin: 18px;
}
.marked {
  background: var(--decided);
  box-shadow: inset 3px 0 var(--mark);
}
.ignored .marked {
  background: var(--ignored);
}
.text {
  min-width: 0;
  padding-left: calc(var(--indent) * 1ch);
  font-size: 12.5px;
  font-variant-ligatures: none;
  overflow-wrap: anywhere;
}
.ignored .answer {
  text-decoration: line-through var(--bad);
}
b {
  margin-left: auto;
  padding-bottom: 2px;
  color: var(--mark);
  font-size: 13px;
  font-weight: 600;
  text-align: right;
}
.alone {
  flex-basis: 100%;
}
/* Too narrow for 80 columns. */
@container (max-width: 599px) {
  .text {
    padding-left: calc(var(--indent) * 0.5ch + 3ch);
    font-size: 12px;
    text-indent: -3ch;
  }
  .slashes {
    display: none;
  }
}
</style>
