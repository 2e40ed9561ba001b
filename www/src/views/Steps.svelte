<script lang="ts">
/**
 * The panel of a walkthrough or a lesson: its current step, alone or in the list of all steps, and
 * the buttons that go through them.
 */
import Check from '@lucide/svelte/icons/check';
import type { Snippet } from 'svelte';
import { on } from 'svelte/events';
import type { StepList } from '../state/walkthrough/steps';
import PanelBody from '../ui/PanelBody.svelte';
import { sizeQuery } from '../ui/phone';
import Quoting from '../ui/Quoting.svelte';
import PanelHeader from './PanelHeader.svelte';
import StepProgress from './StepProgress.svelte';

interface Props {
  title: string;
  /** Whether the steps answer their title, which even a small screen must then show. */
  isQuestion?: boolean;
  /** Closes the steps if they are not in the stack of panels, as a lesson's are not. */
  onclose?: () => void;
  /** A button beside the title. */
  beside?: Snippet | undefined;
  label: string;
  list: StepList;
  step: Snippet<[number]>;
  /** What stays in view between the list and its buttons. */
  below?: Snippet;
  /** A button with the class `wide`, which has a line of its own. */
  offer?: Snippet;
  /** The buttons after Back. */
  forward: Snippet;
}
let {
  title,
  isQuestion = false,
  onclose,
  beside,
  label,
  list,
  step,
  below,
  offer,
  forward,
}: Props = $props();
const { at } = $derived(list);
/** The listed steps: all but the later ones whose titles would answer an open question. */
const titles = $derived.by(() => {
  const revealed = Math.min(list.revealed ?? Infinity, list.titles.length - (isQuestion ? 1 : 0));
  return list.titles.slice(0, Math.max(at + 1, revealed));
});

/** A window with room for the list of all steps around the current one. */
const tall = sizeQuery('(min-width: 700px) and (min-height: 800px)');
let showsAll = $derived(tall.current);

/** Goes to a step of the list, which then closes unless the window has room for it. */
function choose(place: number): void {
  showsAll = tall.current;
  void list.goTo(place);
}

/** Scrolls the current step into view, and again when its size or the room for it changes. */
function reveal(item: HTMLElement): () => void {
  const observer = new ResizeObserver(() => {
    const fits = item.offsetHeight <= (item.closest('.body')?.clientHeight ?? 0);
    item.scrollIntoView({ block: fits ? 'nearest' : 'start' });
  });
  observer.observe(item);
  observer.observe(item.closest('.body') ?? item);
  return () => observer.disconnect();
}

/** Moves the keyboard's focus to the steps when the button that has it is removed or disabled. */
function keepFocus(frame: HTMLElement): () => void {
  let pressed: Element | null = null;
  const stopListening = on(
    frame,
    'click',
    ({ detail }) => {
      // `detail` is 0 if a key has pressed the button.
      pressed = detail === 0 ? document.activeElement : null;
    },
    { capture: true },
  );
  const observer = new MutationObserver(() => {
    if (pressed === null || (pressed.isConnected && !pressed.matches(':disabled'))) return;
    const isLost = document.activeElement === pressed || document.activeElement === document.body;
    // The step that takes the focus may be removed in turn, by the steps of a new action.
    pressed = isLost ? frame.querySelector('[aria-current]') : null;
    if (pressed instanceof HTMLElement) pressed.focus();
  });
  observer.observe(frame, { subtree: true, childList: true, attributeFilter: ['disabled'] });
  return () => {
    stopListening();
    observer.disconnect();
  };
}
</script>

<div class={['steps', { all: showsAll }]} {@attach keepFocus}>
  <PanelHeader {title} {onclose} {beside} />
  <StepProgress
    {at}
    count={list.titles.length}
    question={isQuestion ? title : undefined}
    bind:showsAll
  />
  <PanelBody {label}>
    <ol aria-live="polite">
      {#each titles as name, place (place)}
        {const outcome = $derived(list.result?.(place))}
        <li
          class={[outcome, { now: place === at, later: place > at }]}
          aria-current={place === at ? 'step' : undefined}
          tabindex="-1"
          data-phase={place + 1}
          {@attach place === at && reveal}
        >
          <span class="mark" aria-hidden="true">
            {#if outcome === 'passed'}
              <Check />
            {:else}
              {place + 1}
            {/if}
          </span>
          <h3>
            {#if place !== at && !list.isLocked?.(place)}
              <button onclick={() => choose(place)}>{name}</button>
            {:else}
              <Quoting text={name} quotations={list.quotations} />
            {/if}
          </h3>
          {@render step(place)}
        </li>
      {:else}
        <li class="now" aria-current="false" tabindex="-1">
          <p class="soft waiting" role="status">Finding the steps…</p>
        </li>
      {/each}
    </ol>
  </PanelBody>
  {@render below?.()}
  <footer>
    {@render offer?.()}
    <button class="quiet" disabled={!list.canGoBack} onclick={() => list.back()}>Back</button>
    {@render forward()}
  </footer>
</div>

<style>
.steps {
  display: contents;
}
.steps > :global(header) {
  padding-block: 8px 4px;
}
.steps > :global(header .title) {
  padding-block: 5px;
  font-size: 15px;
  font-weight: 600;
  letter-spacing: 0;
}
.steps > :global(.body) {
  flex-basis: auto;
  padding-block: 4px;
}
.steps:not(.all) :is(li:not(.now), .mark) {
  display: none;
}
ol {
  display: grid;
  gap: 12px;
}
li {
  position: relative;
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 6px 12px;
  overflow-wrap: anywhere;
  outline: none;
  scroll-margin: 4px 0;
}
.all li {
  grid-template-columns: 22px minmax(0, 1fr);
}
.all li > :global(:not(.mark)) {
  grid-column: 2;
}
h3 {
  font-weight: 400;
  /* A value may differ from another only in its spaces. */
  white-space: pre-wrap;
}
h3 button,
h3 button:hover:not(:disabled) {
  display: block;
  height: auto;
  min-height: 0;
  padding: 0;
  background: none;
  color: inherit;
  font: inherit;
  text-align: left;
  white-space: normal;
}
h3 button:hover {
  text-decoration: underline;
  text-underline-offset: 3px;
}
/* The whole row can be clicked, with its number. */
h3 button::after {
  content: "";
  position: absolute;
  inset: -6px 0;
}
.now h3 {
  font-size: 19px;
  font-weight: 700;
  line-height: 22px;
  letter-spacing: -0.01em;
}
.all .now h3 {
  font-size: 16px;
}
/* The delay hides these words when the steps come quickly. */
.waiting {
  animation: appear 160ms 400ms backwards;
}
@keyframes appear {
  from {
    opacity: 0;
  }
}
.later {
  color: var(--soft);
}
.mark {
  display: grid;
  place-content: center;
  height: 22px;
  border-radius: 50%;
  box-shadow: inset 0 0 0 1.5px var(--wire);
  font-size: 13px;
  font-weight: 600;
}
.mark :global(svg) {
  width: 14px;
  stroke-width: 3;
}
:is(.now, .passed) .mark {
  background: var(--ink);
  box-shadow: none;
  color: var(--card);
}
.passed .mark {
  background: var(--good);
}
li :global(p) {
  font-size: 14px;
  line-height: 1.4;
}
footer {
  order: 1;
  display: flex;
  flex-wrap: wrap;
  justify-content: space-between;
  gap: 8px;
  padding: 4px 20px 12px;
}
footer :global(.wide) {
  flex-basis: 100%;
  justify-content: center;
  height: auto;
  white-space: normal;
  min-height: var(--small);
  font-size: 14px;
  font-weight: 500;
}
footer :global(.link:hover:not(:disabled)) {
  background: none;
}
/* A small screen has room for one step, and one row of buttons. */
@media (max-width: 699px), (max-height: 499px) {
  .steps > :global(header) {
    position: absolute;
    right: 0;
    padding: 7px 20px 0 0;
  }
  /* Screen readers still need the heading. */
  .steps > :global(header .title) {
    position: absolute;
    width: 1px;
    height: 1px;
    padding: 0;
    overflow: hidden;
    opacity: 0;
  }
  .steps > :global(header .back) {
    display: none;
  }
  .steps > :global(.body) {
    padding-top: 0;
  }
  .now h3 {
    font-size: 16px;
    line-height: 20px;
  }
  li {
    row-gap: 3px;
  }
  li :global(p) {
    line-height: 1.3;
  }
  footer {
    flex-wrap: nowrap;
    padding-block: 0 8px;
  }
  footer :global(.wide) {
    flex: 1;
    order: 1;
    padding-inline: 6px;
    line-height: 1.2;
  }
  footer > :global(:last-child) {
    order: 2;
  }
}
</style>
