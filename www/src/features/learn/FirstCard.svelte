<script lang="ts">
/**
 * The welcome card beside the cluster on a first visit. It appears while the core is still loading.
 */
import ArrowRight from '@lucide/svelte/icons/arrow-right';
import Power from '@lucide/svelte/icons/power';
import { getPage } from '../../state/context';
import { FIRST_STORIES } from '../../state/stories/catalogue';

interface Props {
  height: number;
  isLoading: boolean;
  /** Resolves when the page has loaded. An earlier click takes effect then. */
  loaded: Promise<void>;
}
let { height = $bindable(), isLoading, loaded }: Props = $props();
const page = getPage();
// Reset the bound height when the card goes, so that the stage takes its room back.
$effect(() => () => {
  height = 0;
});

const { leader } = $derived(page.session.shown);
function crashLeader(): void {
  if (leader) void page.session.actions.actAndExplain({ do: 'crash', node: leader.id });
}

/** Names the button or the link that was clicked last. */
let chosen = $state('');
/** Runs a click's action once the page has loaded, unless something else was clicked meanwhile. */
async function choose(name: string, run: () => unknown): Promise<void> {
  chosen = name;
  await loaded;
  if (chosen !== name) return;
  chosen = '';
  run();
}

/** Opens a link without loading the page again. One for another tab is left to the browser. */
function follow(event: MouseEvent, address: string, open: () => unknown): void {
  if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  void choose(address, open);
}
</script>

<section aria-label="First steps" bind:clientHeight={height}>
  <h2 class="headline">Three servers, one cache.</h2>
  <p class="soft">Raft keeps them in sync: a write counts once a majority has stored it.</p>
  <button
    class="solid"
    class:chosen={chosen === 'write'}
    data-experiment
    onclick={() => choose('write', () => page.ownWrites.send())}
  >
    Send a write
  </button>
  <button
    class="solid"
    class:chosen={chosen === 'crash'}
    data-experiment
    disabled={!isLoading && !leader}
    onclick={() => choose('crash', crashLeader)}
  >
    <Power /> Crash the leader
  </button>
  <nav aria-labelledby="stories">
    <h3 id="stories" class="soft">Watch it step by step</h3>
    {#each FIRST_STORIES as { id, name } (id)}
      {@const href = `?scenario=${id}`}
      <a
        {href}
        class:chosen={chosen === href}
        onclick={(event) => follow(event, href, () => page.openScenario(id))}
      >
        {name} <ArrowRight />
      </a>
    {/each}
  </nav>
  <a
    class="more soft"
    href="?home"
    onclick={(event) => follow(event, '?home', () => page.panel.open('home'))}
  >
    All topics and exercises
  </a>
</section>

<style>
section {
  position: absolute;
  top: 50%;
  left: 44px;
  z-index: 2;
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 14px 8px;
  /* It ends where the cluster's part of the stage begins. */
  width: calc(var(--left) - 52px);
  translate: 0 -50%;
}
h2,
p,
nav {
  flex-basis: 100%;
}
h2.headline {
  font-size: 44px;
}
p {
  font-size: 17px;
}
button {
  height: 42px;
}
button.chosen {
  outline: 2px solid var(--ink);
  outline-offset: 2px;
  cursor: progress;
}
nav {
  display: grid;
  margin: 18px 30px 0 0;
}
h3 {
  grid-column: 1 / -1;
  padding-bottom: 6px;
  border-bottom: 1px solid var(--line);
  font-size: 14px;
  font-weight: 400;
}
a {
  display: flex;
  align-items: center;
  min-height: var(--target);
}
nav a {
  justify-content: space-between;
  gap: 4px;
  min-height: max(var(--target), 38px);
  border-bottom: 1px solid var(--line);
  font-size: 16px;
  font-weight: 500;
  line-height: 1.2;
  text-decoration: none;
}
nav a:is(:hover, .chosen) {
  text-decoration: underline;
}
nav :global(svg) {
  width: 16px;
  color: var(--soft);
}
.more {
  margin-top: -8px;
  font-size: 14px;
  text-decoration-color: var(--wire);
}
@media (max-height: 779px) {
  h2.headline {
    font-size: 26px;
  }
  p {
    font-size: 15px;
  }
  nav {
    margin-top: 6px;
  }
}
/* Two stories in a row, and below them the buttons. */
@media (max-width: 699px), (max-width: 999px) and (orientation: portrait), (max-height: 639px) {
  section {
    justify-content: space-between;
    row-gap: 10px;
  }
  h2.headline {
    font-size: clamp(22px, 6.4vw, 26px);
  }
  p {
    margin-top: -4px;
    font-size: 15px;
    line-height: 1.35;
  }
  nav {
    grid-template-columns: 1fr 1fr;
    gap: 6px;
    margin: 0;
  }
  h3 {
    padding: 0;
    border: 0;
    font-size: 13px;
  }
  nav a {
    min-height: 44px;
    padding: 0 8px 0 10px;
    border: 1px solid var(--line);
    border-radius: 10px;
    background: var(--card);
    font-size: 14px;
    text-wrap: balance;
  }
  button,
  .more {
    order: 1;
  }
  button {
    flex: 1 1 auto;
    justify-content: center;
    height: 44px;
    padding-inline: 10px;
  }
  .more {
    flex-basis: 100%;
    justify-content: center;
    margin-block: -10px;
    font-size: 13px;
  }
}
:global(.sheets) section {
  inset: auto 0 0;
  width: auto;
  padding: 16px 16px 12px;
  translate: none;
  border-radius: 20px 20px 0 0;
  background: var(--card);
  box-shadow: var(--shadow);
}
@media (max-width: 699px) and (max-height: 739px), (max-height: 579px) {
  p {
    display: none;
  }
}
@media (max-height: 499px) {
  section {
    left: 16px;
    row-gap: 8px;
    width: 300px;
  }
  h2.headline {
    font-size: 22px;
  }
}
</style>
