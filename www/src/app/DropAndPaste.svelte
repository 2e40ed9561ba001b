<script lang="ts">
import { getPage } from '../state/context';
/** Opens files, texts and links that are dropped or pasted anywhere on the page. */
import { hasTrace } from '../state/share/open-trace';
import { queryOfAddress } from '../state/url-parameters';

const { scenarios } = getPage();
let dragging = $state(false);

function drop(event: DragEvent): void {
  dragging = false;
  // The editor has handled the drop.
  if (event.defaultPrevented) return;
  event.preventDefault();
  const file = event.dataTransfer?.files[0];
  const text = event.dataTransfer?.getData('text/plain') ?? '';
  if (file) void scenarios.openFile(file);
  else if (text !== '') void scenarios.openText(text);
}

/**
 * Opens a pasted file, link (`#s1=…`, `#r1=…`), address (`?scenario=…`), scenario (`flotilla = …`)
 * or trace, unless it goes into a field.
 */
function paste(event: ClipboardEvent): void {
  const target = event.target instanceof Element ? event.target : null;
  if (target?.closest('input, textarea, [data-editor]')) return;
  const file = event.clipboardData?.files[0];
  const text = event.clipboardData?.getData('text/plain') ?? '';
  if (file) void scenarios.openFile(file);
  else if (/#[sr]\d+=|^[ \t]*flotilla\s*=/m.test(text) || hasTrace(text) || queryOfAddress(text))
    void scenarios.openText(text);
  else return;
  event.preventDefault();
}
</script>

<svelte:window
  ondragover={(event) => {
    event.preventDefault();
    dragging = true;
  }}
  ondragleave={(event) => {
    if (event.relatedTarget === null) dragging = false;
  }}
  ondrop={drop}
  onpaste={paste}
/>

{#if dragging}
  <div class="drop" aria-hidden="true">Drop a scenario, a recording or a trace to open it</div>
{/if}

<style>
.drop {
  position: fixed;
  inset: 8px;
  z-index: 30;
  display: grid;
  place-items: center;
  border: 2px dashed var(--ink);
  border-radius: 16px;
  background: color-mix(in srgb, var(--ground) 85%, transparent);
  font-size: 24px;
  font-weight: 600;
  pointer-events: none;
}
</style>
