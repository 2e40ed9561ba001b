<script lang="ts">
import { formatCount } from '../../drawing/format';
import { errorText } from '../../engine/error-text';
/**
 * The panel Share, which exports the run as a link, a frame, a file, a test or a picture, and opens
 * pasted text.
 */
import { getPage } from '../../state/context';
import { LOOPBACK } from '../../state/offline.svelte';
import { REPLACED } from '../../state/session/replaced';
import { traceJsonLines } from '../../state/share/event-log';
import { copy, save, saveToml, stem } from '../../state/share/files';
import { frameCode } from '../../state/share/frame';
import { saveTrace } from '../../state/share/open-trace';
import { toPng } from '../../state/share/picture';
import { stepsReport } from '../../state/share/reports';
import PanelBody from '../../ui/PanelBody.svelte';
import CopyMarkdown from '../../views/CopyMarkdown.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import SaveAsTest from './SaveAsTest.svelte';

const page = getPage();
const { session, scenarios, panel } = page;
/** The result of each button. */
const results: Record<string, string> = $state({});
let pasted = $state('');
let fingerprint = $state('');

$effect(() => {
  void [session.shown.opened, session.shown.step];
  if (!session.playback.moving)
    session.queue
      .ask('fingerprint')
      .then((result) => (fingerprint = result === REPLACED ? '' : result));
});

async function showResult(row: string, action: () => Promise<string>): Promise<void> {
  results[row] = '';
  try {
    results[row] = await action();
  } catch (error) {
    results[row] = errorText(error);
  }
}

async function embed(): Promise<string> {
  const name = session.shown.scenario?.name ?? '';
  const text = frameCode(scenarios.link(true), name, page.embedsStory ? 'story' : 'run');
  if (!(await copy(text))) return text;
  return LOOPBACK.includes(location.hostname)
    ? `Copied. It points to ${location.host}, which only you can open. To publish it, host the playground first and copy the code there.`
    : 'Copied';
}
/** Returns the title of the step, or else the sentence for which a small stage has no room. */
function missingCaption(): string {
  if (!page.views.showsServers) return '';
  const isOnStage = document.querySelector('main [data-present]') !== null;
  return page.story.present?.step.title ?? (isOnStage ? '' : (page.event?.caption ?? ''));
}
async function picture(): Promise<string> {
  const stage = document.querySelector('main');
  if (stage === null) return '';
  save(`${scenarios.stem}.png`, await toPng(stage, missingCaption()));
  return 'Saved';
}
async function events(): Promise<string> {
  const { parts, until } = await traceJsonLines(session);
  save(
    `${stem(session.shown.scenario?.name ?? '')}.jsonl`,
    new Blob(parts, { type: 'text/plain' }),
  );
  return until === undefined ? 'Saved' : `Saved up to event ${until}. The rest is too long.`;
}
async function open(): Promise<void> {
  if (await scenarios.openText(pasted)) pasted = '';
}
</script>

{#snippet row(
  id: string,
  name: string,
  about: string,
  button: string,
  action: () => Promise<string>,
)}
  <section aria-label={name}>
    <div class="row">
      <h2 class="grow">{name}</h2>
      <button class={id === 'link' ? 'solid' : 'quiet'} onclick={() => showResult(id, action)}>
        {button}
      </button>
    </div>
    <p class="soft">{about}</p>
    <p class="result small" role="status">{results[id] ?? ''}</p>
  </section>
{/snippet}

<PanelHeader title="Share" />
<PanelBody label="Share">
  {#if session.shown.trace}
    {@render row(
      'link',
      'Link',
      'The link contains the whole trace, with all that the program printed. Nothing is uploaded.',
      'Copy link',
      () => scenarios.share(),
    )}
    {@render row('file', 'Trace file', 'The trace as lines of JSON.', 'Save trace', () =>
      saveTrace(session).then(() => 'Saved'),
    )}
  {:else if session.shown.recording}
    <p class="soft">To share a recording, pass on its file. It holds keys and values.</p>
  {:else}
    {@render row(
      'link',
      'Link',
      'The link contains everything up to this moment. Nothing is uploaded.',
      'Copy link',
      () => scenarios.share(),
    )}
    {#if !session.playback.moving && fingerprint !== ''}
      <p class="soft small">
        In this release, the run has the same fingerprint everywhere:
        <code data-fingerprint>{fingerprint}</code>
      </p>
    {/if}
    {@render row(
      'embed',
      'Embed',
      page.embedsStory
        ? 'This story with its steps, for an article. It opens at this step.'
        : 'The cluster and its timeline, small enough for an article.',
      'Copy code',
      embed,
    )}
    {@render row(
      'file',
      'Scenario file',
      `Text that you can read and change, with ${formatCount(session.shown.scenario?.actions.length ?? 0, 'action')}.`,
      'Save file',
      async () => {
        session.checkIsScenario();
        saveToml(scenarios.stem, session.toml());
        return 'Saved';
      },
    )}
    <SaveAsTest />
    {@render row(
      'exercise',
      'Exercise',
      'This run with a task, questions and goals, for students.',
      'Make one',
      async () => {
        panel.open('make-exercise');
        return '';
      },
    )}
  {/if}
  {#if page.story.steps.length > 0}
    <section aria-label="Steps">
      <div class="row">
        <h2 class="grow">Steps</h2>
        <CopyMarkdown report={() => stepsReport(page)} />
      </div>
      <p class="soft">The set-up, the steps and the verdict, with a link.</p>
    </section>
  {/if}
  {@render row(
    'picture',
    'Picture',
    'What the stage shows now, with the logs and the caption, as a PNG.',
    'Save picture',
    picture,
  )}
  {#if !session.shown.trace}
    {@render row(
      'events',
      'Event log',
      'Every event with its causes, as lines of JSON.',
      'Save log',
      events,
    )}
  {/if}
  <section aria-label="Open">
    <h2>Open</h2>
    <p class="soft">Drop a file anywhere on the page, or paste a link, a scenario or a trace.</p>
    <textarea
      rows="2"
      spellcheck="false"
      aria-label="A link or a scenario"
      placeholder="A link or a scenario"
      bind:value={pasted}
    ></textarea>
    <div class="row">
      <button class="quiet" disabled={pasted.trim() === ''} onclick={open}>Open</button>
      <button class="quiet" onclick={() => scenarios.chooseFile()}>Choose a file</button>
    </div>
  </section>
</PanelBody>

<style>
section {
  display: grid;
  gap: 4px;
  padding-bottom: 14px;
  border-bottom: 1px solid var(--line);
}
section:last-child {
  border: 0;
}
.result:empty {
  display: none;
}
.result {
  overflow-wrap: anywhere;
}
textarea {
  width: 100%;
  margin: 6px 0;
}
</style>
