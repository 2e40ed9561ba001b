<script lang="ts">
/** The panel Edit as text, in which the run's scenario file can be changed and run again. */
import { untrack } from 'svelte';
import { capitalize } from '../../drawing/format';
import type { CheckedText } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import { getPage } from '../../state/context';
import { save } from '../../state/share/files';
import { STORY } from '../../state/walkthrough/transition';
import Prose from '../../ui/Prose.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import type { Field } from './code-mirror';

const page = getPage();
const { session, scenarios, editor, story, walkthroughs, panel } = page;
const { shown, queue } = session;
/**
 * The pause in typing before the text is checked, in milliseconds. An unfinished word is no
 * mistake.
 */
const CHECK_AFTER = 500;

let field: Field | undefined = $state.raw();
let isCompleting = $state(false);
let checked: (CheckedText & { text: string }) | undefined = $state.raw();
const current = $derived(checked?.text === editor.text ? checked : undefined);
const error = $derived(checked?.error ?? undefined);
const warning = $derived(checked?.warnings[0]);
/**
 * Where the last action up to the moment shown stands in the text. Each action is
 * `[time, position]`.
 */
const lastAction = $derived(current?.actions.findLast(([time]) => time <= shown.time)?.[1]);

$effect(() => {
  void shown.scenario;
  untrack(() => {
    if (shown.recording || shown.exercise) panel.drop('edit');
    else void editor.read();
  });
});
$effect(() => field?.show(editor.text ?? ''));
$effect(() => {
  void editor.text;
  if (isCompleting) return undefined;
  const timer = setTimeout(check, editor.isChanged ? CHECK_AFTER : 0);
  return () => clearTimeout(timer);
});
$effect(() => current && field?.markProblems(current));
$effect(() => current && field?.markLine(lastAction));
let hasBegun = false;
$effect(() => {
  if (hasBegun || !current || !field) return;
  hasBegun = true;
  field.begin(error?.from ?? lastAction ?? current.actions[0]?.[1]);
});

/** Checks the text. Returns whether it is valid and has not changed meanwhile. */
async function check(): Promise<boolean> {
  const { text } = editor;
  if (text === undefined) return false;
  const found = await queue.library('checkText', text);
  if (text !== editor.text) return false;
  checked = { ...found, text };
  return !found.error;
}

async function checkOrShowError(): Promise<boolean> {
  if (await check()) return true;
  if (current?.error) field?.select(current.error);
  return false;
}

async function run(): Promise<void> {
  if (await checkOrShowError()) await editor.run();
}

async function addStep(): Promise<void> {
  const text = editor.text ?? '';
  const time = shown.time;
  const caption = page.event?.caption;
  if (!(await checkOrShowError())) return;
  try {
    const added = await queue.library(
      'textWithStep',
      text,
      time,
      caption ?? 'Say what happens here.',
    );
    if (text !== editor.text) return;
    field?.show(added.text);
    field?.select(added);
  } catch (refusal) {
    editor.refusal = `Can't add a step: ${errorText(refusal)}.`;
  }
}

function saveText(): void {
  save(`${scenarios.stem}.toml`, new Blob([editor.text ?? ''], { type: 'application/toml' }));
}

function mount(host: HTMLElement, FieldClass: typeof Field): () => void {
  const instance = untrack(
    () =>
      new FieldClass(host, editor.text ?? '', {
        change: (text) => editor.change(text),
        complete: (text, at) => queue.library('completeText', text, at),
        onList: (isOpen) => {
          isCompleting = isOpen;
        },
        run: () => void run(),
        save: saveText,
      }),
  );
  field = instance;
  return () => instance.destroy();
}
</script>

<PanelHeader title="Edit as text">
  {#snippet beside()}
    {#if story.written && !editor.isChanged}
      <button onclick={() => walkthroughs.open(STORY)}>Show the story</button>
    {:else if editor.isChanged}
      <button data-tip="Shows the text of the run" onclick={() => editor.discard()}>
        Discard changes
      </button>
    {/if}
  {/snippet}
</PanelHeader>
<div class="text">
  {#await import('./code-mirror') then { Field }}
    {#if editor.text !== undefined}
      <div data-editor translate="no" {@attach (host) => mount(host, Field)}></div>
    {/if}
  {:catch}
    <p role="alert">The editor didn't load. Reload the page.</p>
  {/await}
</div>
<footer>
  <div role="status" class="status">
    {#if error}
      <button class="error" onclick={checkOrShowError}>
        <Prose text={capitalize(error.text)} />
      </button>
    {:else if editor.refusal !== ''}
      <p class="bad">{editor.refusal}</p>
    {:else if warning}
      <button class="error warning" onclick={() => current && field?.select(warning)}>
        <Prose text="Warning: {warning.text}" />
      </button>
    {:else if editor.isOfOtherRun}
      <p class="soft">This text was not run yet. It began as another run than the one shown.</p>
    {:else if lastAction !== undefined}
      <p class="soft">The marked line is the last action before this moment.</p>
    {:else}
      <p class="soft">
        Begin to type in the list of actions, or press Ctrl Space, to see what fits.
      </p>
    {/if}
    {#if editor.isChanged && page.work.isRefused}
      <p class="bad">The browser doesn't store this text. Press Ctrl S to save it.</p>
    {/if}
  </div>
  <div class="row">
    <button class="solid" data-tip="Run as a new branch (Ctrl Enter)" onclick={run}>Run</button>
    <button class="quiet" onclick={addStep}>Add a story step at this moment</button>
  </div>
</footer>

<style>
.text {
  flex: 1;
  min-height: 0;
}
.text > div {
  height: 100%;
}
.text > p {
  padding: 0 20px;
}
footer {
  display: grid;
  gap: 10px;
  padding: 10px 20px 20px;
  border-top: 1px solid var(--line);
}
.status {
  max-height: 96px;
  overflow: auto;
  overflow-wrap: anywhere;
}
.error {
  display: block;
  height: auto;
  padding: 6px 12px;
  border: 1px solid var(--bad);
  box-shadow: none;
  font-weight: 400;
  text-align: left;
  white-space: normal;
}
.warning {
  border-color: var(--warn);
}
</style>
