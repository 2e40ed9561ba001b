<script lang="ts">
/** Puts the first card of `index.html` beside the cluster, and carries out its choices. */
import { untrack } from 'svelte';
import { getPage } from '../../state/context';
import { firstCard, moveCard, takeChoice, watchChoice } from './first-card';

interface Props {
  height: number;
  isLoading: boolean;
  /** Resolves when the page has loaded. An earlier click takes effect then. */
  loaded: Promise<void>;
}
let { height = $bindable(), isLoading, loaded }: Props = $props();
const page = getPage();
const { leader } = $derived(page.session.shown);

function carryOut(choice: string | undefined): void {
  if (choice === 'tour') void page.tour.begin();
  else if (choice === 'home') page.panel.open('home');
  else if (choice?.startsWith('story-')) void page.openScenario(choice);
  else if (choice === 'crash' && leader)
    void page.session.actions.actAndExplain({ do: 'crash', node: leader.id });
}

function adopt(place: HTMLElement): () => void {
  moveCard(place);
  untrack(() => watchChoice(() => void loaded.then(() => carryOut(takeChoice()))));

  height = firstCard.clientHeight;
  const observer = new ResizeObserver(() => {
    height = firstCard.clientHeight;
  });
  observer.observe(firstCard);
  return () => {
    observer.disconnect();
    // The stage takes the card's room back.
    height = 0;
  };
}

$effect(() => {
  const crash = firstCard.querySelector('[data-choice="crash"]');
  crash?.toggleAttribute('disabled', !isLoading && !leader);
});
</script>

<div style:display="contents" {@attach adopt}></div>
