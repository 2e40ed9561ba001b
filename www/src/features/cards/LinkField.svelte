<script lang="ts">
/** One value in a link's card, such as its delay, which is typed or chosen with a slider. */

interface Props {
  name: string;
  /** The current value, as text. */
  text: string;
  value: number;
  /** The values that the slider can choose, in ascending order. */
  steps: readonly number[];
  textOf: (value: number) => string;
  /** Applies a text, and returns the reason if it is refused. */
  apply: (text: string) => Promise<string | undefined>;
}
let { name, text, value, steps, textOf, apply }: Props = $props();
const id = $props.id();

/** What was typed or chosen, until it is applied. */
let draft: { text: string; step: number } | undefined = $state();
let refusal: string | undefined = $state();
const step = $derived(
  Math.max(
    0,
    steps.findLastIndex((step) => step <= value),
  ),
);

async function change(): Promise<void> {
  const applied = draft;
  if (applied === undefined) return;
  refusal = await apply(applied.text.trim());
  if (refusal === undefined && draft === applied) draft = undefined;
}

function discard(event: KeyboardEvent): void {
  if (event.key !== 'Escape' || draft === undefined) return;
  event.preventDefault();
  draft = undefined;
  refusal = undefined;
}
</script>

<div>
  <label for={id}>{name}</label>
  <input
    {id}
    type="text"
    value={draft?.text ?? text}
    autocomplete="off"
    spellcheck="false"
    aria-invalid={refusal !== undefined}
    aria-describedby="{id}-refusal"
    oninput={({ currentTarget }) => (draft = { text: currentTarget.value, step })}
    onfocus={({ currentTarget }) => currentTarget.select()}
    onchange={change}
    onkeydown={discard}
  >
  <input
    type="range"
    max={steps.length - 1}
    value={draft?.step ?? step}
    aria-label="{name}, slider"
    aria-valuetext={draft?.text ?? text}
    oninput={({ currentTarget: { valueAsNumber } }) =>
      (draft = { text: textOf(steps[valueAsNumber] ?? value), step: valueAsNumber })}
    onchange={change}
  >
  <p class="bad small" id="{id}-refusal" role="status">{refusal ?? ''}</p>
</div>

<style>
div {
  display: grid;
  grid-template-columns: 1fr 128px;
  align-items: center;
}
[type="text"] {
  text-align: right;
}
[type="range"],
p {
  grid-column: 1 / 3;
}
</style>
