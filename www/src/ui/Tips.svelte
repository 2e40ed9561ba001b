<script lang="ts">
/**
 * The page's tooltip. It shows the `data-tip` of the hovered or focused element, above it or at its
 * `data-tip-side`.
 */
import { Tooltip } from 'bits-ui';

/** How long the pointer or the focus must rest before a tip opens, in milliseconds. */
const DELAY = 400;

let at: HTMLElement | SVGElement | undefined = $state.raw();
let text = $state('');
let timer = 0;
/** The element that has had its tip, or was clicked and needs none. */
let known: Element | null = null;

const tipped = ({ target }: Event): Element | null =>
  target instanceof Element ? target.closest('[data-tip]') : null;
function find(event: Event): void {
  const next = tipped(event);
  if (next === known) return;
  hide();
  known = next;
  if (!(next instanceof HTMLElement || next instanceof SVGElement)) return;
  timer = window.setTimeout(() => {
    text = next.dataset.tip ?? '';
    at = next.isConnected && text !== '' ? next : undefined;
  }, DELAY);
}
function hide(): void {
  clearTimeout(timer);
  at = undefined;
}
/**
 * Hides the tip when another element comes under the pointer. That one gets a tip only once the
 * pointer moves.
 */
function leave(event: Event): void {
  if (tipped(event) === known) return;
  hide();
  known = null;
}
const SIDES = ['bottom', 'left'] as const;
const side = $derived(SIDES.find((candidate) => candidate === at?.dataset.tipSide) ?? 'top');
const anchor = $derived(
  at && { getBoundingClientRect: () => at?.getBoundingClientRect() ?? new DOMRect() },
);
</script>

<svelte:window
  onpointerover={leave}
  onpointermove={(event) => event.pointerType === 'mouse' && find(event)}
  onfocusin={(event) =>
    event.target instanceof Element && event.target.matches(':focus-visible') && find(event)}
  onfocusout={hide}
  onpointerdown={(event) => {
    hide();
    known = tipped(event);
  }}
  onkeydowncapture={hide}
/>

{#if anchor}
  <Tooltip.Provider>
    <Tooltip.Root open>
      <Tooltip.Portal>
        <Tooltip.Content class="tip" customAnchor={anchor} {side} sideOffset={6}>
          {text}
        </Tooltip.Content>
      </Tooltip.Portal>
    </Tooltip.Root>
  </Tooltip.Provider>
{/if}

<style>
:global(.tip) {
  z-index: 25;
  max-width: 320px;
  padding: 4px 10px;
  border-radius: 8px;
  background: var(--ink);
  color: var(--stage);
  font-size: 13px;
  pointer-events: none;
}
</style>
