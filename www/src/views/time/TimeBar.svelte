<script lang="ts">
/**
 * The bar at the bottom of the page: Play and the step buttons, the timeline, the speed, Undo and
 * Break something.
 */
import ChevronDown from '@lucide/svelte/icons/chevron-down';
import ChevronLeft from '@lucide/svelte/icons/chevron-left';
import ChevronRight from '@lucide/svelte/icons/chevron-right';
import Download from '@lucide/svelte/icons/download';
import GitBranch from '@lucide/svelte/icons/git-branch';
import ListChecks from '@lucide/svelte/icons/list-checks';
import Undo from '@lucide/svelte/icons/undo-2';
import Zap from '@lucide/svelte/icons/zap';
import { formatTime, speedText } from '../../drawing/format';
import { breakMenu, liveMenu } from '../../state/commands/menus';
import { getPage } from '../../state/context';
import PlayButton from './PlayButton.svelte';
import Timeline from './Timeline.svelte';

const page = getPage();
const { session, lessons, steps } = page;
const { shown } = session;
const back = $derived(steps.goesByEvents ? 'back' : 'step-back');
const forward = $derived(steps.goesByEvents ? 'forward' : 'step-forward');

/** Returns a command's name with its shortcut, such as `One event back (←)`. */
function nameWithKey(id: string): string {
  const command = page.commands.get(id);
  const name = command.nameNow?.(page) ?? command.name;
  return command.key ? `${name} (${command.key})` : name;
}
</script>

<section class={['bar', { recorded: shown.recording }]} aria-label="Time">
  <div class="keys">
    <button
      class="bare"
      aria-label={page.commands.get(back).name}
      data-tip={nameWithKey(back)}
      onclick={() => steps.move(false)}
    >
      <ChevronLeft />
    </button>
    <PlayButton />
    <button
      class="bare"
      aria-label={page.commands.get(forward).name}
      data-tip={nameWithKey(forward)}
      onclick={() => steps.move(true)}
    >
      <ChevronRight />
    </button>
  </div>
  <Timeline />
  <div class="right">
    <output
      class="clock num"
      aria-label="Time"
      data-time={shown.time}
      data-step={shown.step}
      data-tip="Event {shown.step}"
    >
      {formatTime(shown.time)}
    </output>
    <button
      class="speed push"
      aria-haspopup="dialog"
      aria-expanded={page.speedMenuAt !== undefined}
      onclick={(event) => {
        page.speedMenuAt = page.speedMenuAt ? undefined : event.currentTarget;
      }}
    >
      <span>
        {speedText(session.playback.speed).replace(' speed', '')}
        <span class={['word', { 'of-lesson': session.playback.speed === lessons.speed }]}
          >speed</span
        >
      </span>
      <ChevronDown />
    </button>
    {#if !shown.trace && !shown.isObserved}
      <button
        class="quiet undo"
        aria-label="Undo"
        disabled={session.edits.toUndo === undefined}
        data-tip={nameWithKey('undo')}
        onclick={() => session.edits.undo()}
      >
        <Undo />
        <span>Undo</span>
      </button>
    {/if}
    {#if shown.trace}
      <button class="quiet" data-break onclick={() => page.scenarios.save()}>
        <Download />
        Save trace
      </button>
    {:else if shown.isObserved}
      <button class="quiet" data-break onclick={() => page.views.show('summary')}>
        <ListChecks />
        Summary
      </button>
    {:else if shown.isReplay && !session.actions.actOnCluster}
      <button
        class="quiet"
        data-break
        data-tip={page.commands.get('what-if').tip}
        onclick={() => page.commands.get('what-if').run(page)}
      >
        <GitBranch />
        What if…
      </button>
    {:else}
      <button
        class="quiet"
        aria-haspopup="menu"
        data-break
        onclick={(event) =>
          page.toggleMenu(
            event.currentTarget,
            'Break something',
            (shown.isReplay ? liveMenu : breakMenu)(page),
          )}
      >
        <Zap />
        Break something
      </button>
    {/if}
  </div>
</section>

<style>
.bar {
  display: grid;
  grid-template-columns: 140px minmax(0, 1fr) minmax(464px, auto);
  align-items: center;
}
@media (min-width: 700px) {
  .bar.recorded {
    grid-template-columns: 140px minmax(0, 1fr) auto;
  }
}

.keys,
.right {
  display: flex;
  align-items: center;
  gap: 4px;
}
.keys {
  gap: 7px;
  margin-left: -9px;
}
.keys .bare {
  width: max(42px, var(--target));
}
.right {
  padding-left: 24px;
}
.speed {
  line-height: 1.2;
}
/* The button keeps its space, so that nothing moves under the pointer when it comes or goes. */
.undo:disabled {
  visibility: hidden;
}
@media (min-width: 1000px) {
  .undo :global(svg) {
    display: none;
  }
}
@media (max-width: 999px) {
  .undo {
    justify-content: center;
    width: var(--target);
    padding: 0;
  }
  .undo span,
  .recorded .undo:disabled {
    display: none;
  }
}
.word {
  display: block;
  font-size: 12px;
}
@media (min-width: 700px) {
  .of-lesson::before {
    content: "lesson ";
  }
}
@media (max-width: 699px) {
  .bar {
    grid-template-columns: 1fr auto;
    gap: 4px;
  }
  .right > :not(.undo) :global(svg) {
    display: none;
  }
  .right {
    padding: 0;
  }
  .speed {
    min-width: var(--target);
    padding: 0 4px;
  }
  .keys {
    gap: 0;
  }
  [data-break] {
    flex: 0 1 auto;
    padding: 0 8px;
    font-size: 14px;
    line-height: 1.1;
    white-space: normal;
  }
}
/* On a phone, the clock stands at the end of the timeline's row. */
@media (max-width: 699px) and (min-height: 500px) {
  .bar {
    position: relative;
  }
  .bar > :global(.timeline) {
    margin-right: 72px;
  }
  .clock {
    position: absolute;
    top: 9px;
    right: 0;
    font-size: 13px;
  }
}
@media (min-width: 700px) and (max-width: 999px) {
  .bar {
    grid-template-columns: 140px minmax(0, 1fr) auto;
  }
}
@media (max-height: 499px) {
  .bar {
    grid-template-columns: auto minmax(0, 1fr) auto;
    gap: 16px;
  }
}
</style>
