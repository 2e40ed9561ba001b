<script lang="ts">
/** The hints of the open exercise, each folded until the student asks for it. */
import { getPage } from '../state/context';
import { EXERCISES } from '../state/exercises/catalogue';
import Prose from '../ui/Prose.svelte';

const { exercises } = getPage();
const hints = $derived(EXERCISES.find(({ id }) => id === exercises.origin)?.hints ?? []);
</script>

{#each hints as text, at (at)}
  <details>
    <summary class="small soft">Hint {at + 1}</summary>
    <Prose {text} />
  </details>
{/each}
