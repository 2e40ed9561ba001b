<script module lang="ts">
/** The panels, once loaded. A panel then opens at once, before the next waiting click's turn. */
let loaded: Panels | undefined;
type Panels = typeof import('./panels');

export async function loadPanels(): Promise<Panels> {
  loaded = await import('./panels');
  return loaded;
}
</script>

<script lang="ts">
/**
 * The frame of the open card or panel, at the right of the stage or as a sheet below it. Home takes
 * the whole stage.
 */
import { untrack } from 'svelte';
import { cubicOut } from 'svelte/easing';
import { fly } from 'svelte/transition';
import { getPage } from '../state/context';
import { focusedField } from '../ui/keyboard';
import PanelBody from '../ui/PanelBody.svelte';
import SheetHandle from '../ui/SheetHandle.svelte';
import PanelHeader from '../views/PanelHeader.svelte';

let { height = $bindable() }: { height: number } = $props();

const page = getPage();
const { session, panel, commandLine, prompt } = page;
const shown = $derived(panel.shown);
const loading = loaded ?? loadPanels();
const reducesMotion = matchMedia('(prefers-reduced-motion: reduce)').matches;
let frame: HTMLElement | undefined = $state();
/** Whether the visitor has enlarged the sheet. */
let tall = $state(false);

/** Tells whether a text field has the focus, other than that of a dialog that is closing. */
function isTyping(): boolean {
  const field = focusedField();
  return field !== undefined && (page.finding || !field.closest('[role="dialog"]'));
}

/** Keeps what is typed for the command line while the panels are still loading. */
function typeAhead(event: KeyboardEvent): void {
  const { hasFocus, openedFor, isLeftOver } = commandLine;
  const text = isLeftOver ? '' : commandLine.text;
  if (!hasFocus || !openedFor || event.target !== frame || event.ctrlKey || event.metaKey) return;
  if (event.key === 'Enter') {
    page.inputs.run(() => prompt.send(openedFor, text));
    commandLine.text = '';
  } else if (event.key.length === 1) commandLine.text = text + event.key;
  else return;
  event.preventDefault();
}

/** The element that gets the focus back when a panel closes that was opened by a key. */
let previousFocus: Element | null = null;
// Whenever a key opens another panel, move the focus into it. `void shown` makes the effect depend
// on the panel.
$effect(() => {
  void shown;
  const focused = document.activeElement;
  if (!panel.byKey || frame?.contains(focused) || untrack(isTyping)) return undefined;
  previousFocus = focused;
  frame?.focus();
  return () => {
    if (commandLine.hasFocus || isTyping()) return;
    if (previousFocus instanceof HTMLElement || previousFocus instanceof SVGElement)
      previousFocus.focus();
  };
});
</script>

{#snippet failure(text: string)}
  <PanelHeader title="Can't show this panel" />
  <PanelBody label="Error"><p role="alert">{text}</p></PanelBody>
{/snippet}

<!--
  The panel has no closing transition. If it closed because another run opened, its buttons would stay clickable
  during the transition, and act on the previous run's state.
-->
<!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
<aside
  class={['panel', { floats: shown !== 'home', home: shown === 'home', tall }]}
  aria-label={shown === 'home' ? 'Home' : 'Panel'}
  tabindex="-1"
  data-panel={shown}
  onkeydown={typeAhead}
  bind:this={frame}
  bind:clientHeight={height}
  in:fly={{ x: 12, duration: reducesMotion ? 0 : 180, easing: cubicOut }}
>
  {#if shown !== 'home'}
    <SheetHandle bind:tall onclose={panel.close} />
  {/if}
  {#if shown}
    {#await loading then { PANELS }}
      {const Shown = $derived(PANELS[shown])}
      <!--
        Settings and Branches are also created anew for each run, so that they keep no input from
        the last one.
      -->
      {#key shown === 'settings' || shown === 'branches'
        ? `${shown} ${session.shown.opened}`
        : shown}
        <svelte:boundary onerror={(error) => reportError(error)}>
          <Shown />
          {#snippet failed()}
            {@render failure(
              'This is a bug in Flotilla. Your run is safe: close the panel to go on.',
            )}
          {/snippet}
        </svelte:boundary>
      {/key}
    {:catch}
      {@render failure("This panel didn't load. Reload the page.")}
    {/await}
  {/if}
</aside>

<style>
/* The sheet grows for a long step. */
:global(.sheets) .panel[data-panel="story"]:not(.tall) {
  height: auto;
  min-height: var(--sheet);
  max-height: max(var(--bottom), 66%);
}
:global(.sheets) .panel:is([data-panel="edit"], [data-panel="source"]) {
  height: 100%;
}
/* On a phone held sideways, lines of code need the whole width. */
@media (max-height: 499px) {
  :global(main:not(.sheets)) .panel[data-panel="source"] {
    width: calc(100% - 16px);
  }
}
:global(main) .panel.home {
  inset: 0;
  width: auto;
  height: auto;
  max-height: none;
}
:global(.sheets) .panel[data-panel="about"]:not(.tall) {
  height: auto;
  max-height: var(--sheet);
}
</style>
