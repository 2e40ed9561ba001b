<script lang="ts">
/**
 * The bar at the top of the page: the run's title and menu, the state of the checks, Find anything
 * and Share.
 */
import Check from '@lucide/svelte/icons/check';
import ChevronDown from '@lucide/svelte/icons/chevron-down';
import ClipboardList from '@lucide/svelte/icons/clipboard-list';
import Ellipsis from '@lucide/svelte/icons/ellipsis';
import Eye from '@lucide/svelte/icons/eye';
import Search from '@lucide/svelte/icons/search';
import Share from '@lucide/svelte/icons/share';
import TriangleAlert from '@lucide/svelte/icons/triangle-alert';
import { unmetExpectations } from '../drawing/checks';
import { formatCount } from '../drawing/format';
import { traceStatus } from '../drawing/trace-status';
import { moreMenu, runMenu } from '../state/commands/menus';
import { getPage } from '../state/context';

/** A click on the name while the page loads takes effect when `loaded` resolves. */
let { loaded }: { loaded: Promise<void> } = $props();
const page = getPage();
const { session, panel, lessons, search } = page;

const isLoading = $derived(session.shown.scenario === undefined);
const alerts = $derived(session.shown.nodes.reduce((sum, node) => sum + node.alerts.length, 0));
/**
 * The most urgent status that applies. The bug of a lesson stays hidden until its question is
 * answered.
 */
const status = $derived.by(() => {
  const { trace, violations } = session.shown;
  if (violations.length > 0 || trace?.failure) return { says: 'Check failed', look: 'bad' };
  if (trace) return traceStatus(trace);
  if (session.shown.isObserved) return { says: 'Observed, not checked', look: 'soft' };
  if (unmetExpectations(session).length > 0) return { says: 'Expectation not met', look: 'bad' };
  if ((session.shown.scenario?.mutants.length ?? 0) > 0 && !lessons.hidesBug) {
    return { says: 'Injected bug is on', look: 'bad' };
  }
  if (page.rules.anyInRun) return { says: 'Your rule is on', look: 'warn' };
  // Alerts are left out during a recovery, a story or a lesson, whose steps explain the same
  // trouble in order.
  const isExplained = page.recovery.view !== undefined || page.story.explainsRun || page.isTeaching;
  if (alerts > 0 && !isExplained) return { says: formatCount(alerts, 'alert'), look: 'warn' };
  if (search.busy)
    return { says: `Searching (${formatCount(search.tally.runs, 'run')})`, look: 'soft' };
  return { says: 'All checks pass', look: 'good' };
});
</script>

<header class={{ loading: isLoading }}>
  <button
    class="name"
    translate="no"
    aria-label="Flotilla: all chapters"
    onclick={() => (isLoading ? loaded.then(() => panel.open('home')) : panel.toggle('home'))}
  >
    <svg width="24" height="24" viewBox="0 0 24 24" aria-hidden="true">
      <path d="M12 6L5.5 18h13z" />
      <circle class="top" cx="12" cy="5.5" r="4.5" />
      <circle class="low" cx="5" cy="18" r="3.5" />
      <circle class="low" cx="19" cy="18" r="3.5" />
    </svg>
    Flotilla
  </button>
  <h1>
    <button
      class="title"
      aria-haspopup="menu"
      aria-label="Run: {page.title}"
      data-tip={page.title.length > 32 ? page.title : undefined}
      onclick={(event) => page.toggleMenu(event.currentTarget, 'Run', runMenu(page))}
    >
      <span data-title>{page.title}</span>
      <ChevronDown />
    </button>
  </h1>
  {#if page.exercises.hasTask}
    <button class="quiet" aria-label="Task" onclick={() => page.exercises.toggleTask()}>
      <ClipboardList />
      <span class="label">Task</span>
    </button>
  {/if}
  <button
    class="status {status.look} push"
    aria-label={status.says}
    data-status={status.look}
    onclick={() => (session.shown.isObserved ? page.views.show('summary') : panel.toggle('checks'))}
  >
    {#if status.look === 'good'}
      <Check />
    {:else if session.shown.isObserved}
      <Eye />
    {:else if status.look === 'soft'}
      <Search />
    {:else}
      <TriangleAlert />
    {/if}
    <span class="wide">{status.says}</span>
  </button>
  <button class="quiet wide" onclick={() => (page.finding = true)}>
    <Search />
    <span class="label">Find anything</span>
    <kbd>Ctrl K</kbd>
  </button>
  <button class="wide" onclick={() => panel.toggle('share')}>
    <Share />
    <span class="label">Share</span>
  </button>
  <button
    class="bare"
    aria-label="More"
    aria-haspopup="menu"
    onclick={(event) => page.toggleMenu(event.currentTarget, 'More', moreMenu(page))}
  >
    <Ellipsis />
  </button>
</header>

<style>
header {
  display: flex;
  align-items: center;
  gap: 4px;
  min-width: 0;
  padding: 0 16px;
}
.loading > :not(.name) {
  visibility: hidden;
}
.name {
  color: var(--ink);
  gap: 10px;
  margin-left: -8px;
  padding: 0 8px;
  font-weight: 700;
  letter-spacing: -0.015em;
}
svg path {
  fill: none;
  stroke: var(--ink);
  stroke-width: 1.6;
}
.top {
  fill: var(--t2);
  stroke: var(--e2);
}
.low {
  fill: var(--ground);
  stroke: var(--ink);
  stroke-width: 2;
}
h1 {
  display: contents;
  font: inherit;
  letter-spacing: normal;
}
.title {
  flex: 0 1 auto;
  min-width: 0;
  font-weight: 500;
}
.title span {
  overflow: hidden;
  text-overflow: ellipsis;
}
.status {
  min-width: var(--target);
}
.status.good :global(svg) {
  color: var(--good);
}
.status.warn {
  font-weight: 600;
  color: var(--warn);
}
.status.bad {
  font-weight: 600;
  color: var(--bad);
}
header > :last-child {
  width: max(34px, var(--target));
  margin-right: -8px;
}
@media (max-width: 999px) {
  .label,
  kbd {
    display: none;
  }
}
@media (max-width: 699px) {
  header {
    padding: 0 12px;
  }
  .wide {
    display: none;
  }
}
</style>
