/**
 * The entry point of the page. `www` only draws: every fact about a run comes from `core/view`, which runs as
 * WebAssembly in a worker. The worker sends what has changed as one JSON text for each frame, because copying objects
 * would take longer. Long work is done in parts, between which the page draws, and any other command cancels it.
 *
 * Start reading at `session/session.svelte.ts`, which holds the open run. Go on with `app/page.svelte.ts` for the other
 * stores, `app/App.svelte` for the layout, and `stage/Stage.svelte` for the drawing of the cluster.
 *
 * A *run* is one history of a cluster: the simulation of a *scenario* file, a *recording* of real servers, or the
 * *trace* of a user's own Raft. The *moment shown* is the time in the run that is on the screen, in microseconds. The
 * *stage* is the area with the cluster, and the *caption* is its line of text about the current event.
 *
 * | folder | what it has |
 * |---|---|
 * | `app` | the frame of the page: the header, the panel, and what is open; `page.svelte.ts` holds all stores |
 * | `commands` | one table of commands with their names, icons and keys, which the menus, the keyboard and Find anything read |
 * | `stage`, `time` | the drawing of the cluster, and below it the logs, the timeline and the speed |
 * | `cards`, `panels`, `views` | what opens at the right, and the other views of the stage |
 * | `editor` | the scenario as text, in CodeMirror, which is loaded when it opens; the core checks and completes the text |
 * | `embed` | the small page for a frame in an article |
 * | `prompt` | a client's prompt: typed lines, completion, and replies as `redis-cli` prints them |
 * | `session` | the state of what is on the screen; start with `session.svelte.ts` |
 * | `core`, `engine` | the download of the WebAssembly, and the worker that runs it |
 * | `drawing` | positions, shapes and words, without components |
 * | `exercises` | a student's task, the teacher's form, and five exercises; their limits and goals are in `core/view/src/session/exercise.rs` |
 * | `given-logs` | the panel in which a visitor types logs, and the run that starts from them |
 * | `rules` | the panel for the reader's own rules, which a worker of the failure search tests |
 * | `source` | the panel that shows a rule, and the titles of the rules |
 * | `stories`, `keys` | the panels of a story, of the steps after an action, and of a followed key; stories, recoveries and lessons are each a `StepList`, which `ui/Steps.svelte` draws and `app/steps.ts` goes through by keys |
 * | `lessons`, `learn` | the lessons, each a TypeScript module with its steps and their conditions, and the components that show them; Home, whose list is `learn/topics.ts` |
 * | `failure-search` | the workers of Find a failure, and the state of their search |
 * | `compare` | the view Compare, whose runs are made by the same kind of workers |
 * | `summary`, `recordings` | the summary of a run with its list of commands, and the example recording |
 * | `trace` | what only a trace has: its file, its checks, a server's card, and what the program printed |
 * | `share` | links, files, pictures, and the runs that the browser saves |
 * | `offline` | the registration of the service worker |
 * | `ui`, `style` | small components that several panels use, and the tokens for colors, spacing and type |
 *
 * Every component keeps to these rules:
 *
 * - State belongs in the stores of `Page`, and not in a module, because tests show the page many times without loading
 *   it again.
 * - Code that measures the pointer or an element uses `ui/scale.svelte.ts`, because Present scales the whole page.
 * - A sentence stays in one text or in inline elements, because a browser translates the parts around a button one by
 *   one. An element that holds only a key, a value, a command or a reply gets `translate="no"`.
 * - A command, panel or view is offered for a trace only if its list `OF_TRACES` has it. It then takes the names of
 *   servers from `shown.nameOf`, and never passes a trace's text through `ui/Prose.svelte`.
 *
 * Scripts and tests reach the session as `window.flotilla`, whose names `session/released.ts` lists.
 */
import './engine/download';
import './engine/start';
import './ui/style/tokens.css';
import './ui/style/base.css';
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
// In an unsupported browser, browser.js has already said what the page needs.
if (!('unsupported' in document.documentElement.dataset)) {
  await start(target).catch((error: unknown) => {
    const status = document.getElementById('starting');
    if (status === null) throw error;
    status.textContent = "Flotilla didn't load. Check your connection, and reload the page.";
  });
}
