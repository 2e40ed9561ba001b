/**
 * The entry point of the playground. `www` only draws: every fact about a run comes from
 * `core/view`, which runs as WebAssembly in a worker. The worker sends what has changed as one JSON
 * text for each frame, because copying objects would take longer. Long work is done in parts,
 * between which the page draws, and any other command cancels it.
 *
 * ARCHITECTURE.md shows the layers, which are the directories here. Start reading at
 * `state/session/session.svelte.ts`, which holds the open run. Go on with `app/page.svelte.ts` for
 * the other stores, `app/App.svelte` for the layout, and `views/stage/Stage.svelte` for the drawing
 * of the cluster.
 *
 * A *run* is one history of a cluster: the simulation of a *scenario* file, a *recording* of real
 * servers, or the *trace* of a user's own Raft. The *moment shown* is the time in the run that is
 * on the screen, in microseconds. The *stage* is the area with the cluster, and the *caption* is
 * its line of text about the current event.
 *
 * Every component keeps to these rules:
 *
 * - State belongs in the stores of `Page`, and not in a module, because tests show the playground
 *   many times without loading it again.
 * - Code that measures the pointer or an element uses `ui/scale.svelte.ts`, because Present and the
 *   browser's font size scale the whole page.
 * - A sentence stays in one text or in inline elements, because a browser translates the parts
 *   around a button one by one. An element that holds only a key, a value, a command or a reply
 *   gets `translate="no"`.
 * - A command, panel or view is offered for a trace only if its `TRACE_*` list has it. It then
 *   takes the names of servers from `shown.nameOf`, and never passes a trace's text through
 *   `ui/Prose.svelte`.
 *
 * Tests reach the session as `window.flotilla`, whose members `state/session/test-access.ts` lists.
 */
import './engine/download';
import './engine/start';
import './ui/style/tokens.css';
import './ui/style/base.css';
import './features/learn/first-card';
import { leaveKeysToInputMethods } from './ui/keyboard';
import { followTranslation } from './ui/translation';

/** Loads and shows the full page, or the small one if the address has `?embed`. */
async function start(target: HTMLElement): Promise<void> {
  const small = new URLSearchParams(location.search).has('embed');
  const { show } = await (small ? import('./embed') : import('./page'));
  target.replaceChildren();
  show(target);
}

followTranslation(document.body);
leaveKeysToInputMethods();

const target = document.getElementById('page');
if (target === null) throw new Error('index.html has no element #page');
// In an unsupported browser, browser.js has already said what the playground needs.
if (!('unsupported' in document.documentElement.dataset)) {
  await start(target).catch((error: unknown) => {
    const status = document.getElementById('starting');
    if (status === null) throw error;
    status.textContent = "Flotilla didn't load. Check your connection, and reload the page.";
  });
}
