<script lang="ts">
/** The menu of the time bar's speed button: a slider for the speed, and the moves in time. */
import { Popover } from 'bits-ui';
import { speedText } from '../../drawing/format';
import { goMenu } from '../../state/commands/menus';
import { getPage } from '../../state/context';

let { at }: { at: HTMLElement } = $props();
const page = getPage();
const { session } = page;

/**
 * The slider shows the exponent: speeds from 1/1000 to 100. One step more is as fast as possible.
 */
const MIN = -3;
const MAX = 2;
const STEP = 0.05;
const slider = $derived(Math.min(Math.log10(session.playback.speed), MAX + STEP));

function set(value: number): void {
  session.playback.speed = value > MAX + STEP / 2 ? Number.POSITIVE_INFINITY : 10 ** value;
}
function close(): void {
  page.speedMenuAt = undefined;
}
</script>

<Popover.Root open onOpenChange={close}>
  <Popover.Portal>
    <Popover.Content
      class="menu floats"
      customAnchor={at}
      align="end"
      sideOffset={8}
      preventScroll={false}
      aria-label="Speed"
    >
      <div class="speed">
        <label class="row">
          <span class="grow">Speed</span>
          <output>{speedText(session.playback.speed).replace(' speed', '')}</output>
          <input
            type="range"
            min={MIN}
            max={MAX + STEP}
            step={STEP}
            value={slider}
            aria-label="Speed"
            aria-valuetext={speedText(session.playback.speed)}
            oninput={(event) => set(event.currentTarget.valueAsNumber)}
          >
        </label>
        <label class="row">
          <span class="grow">Skip idle time</span>
          <input type="checkbox" bind:checked={session.playback.hurry}>
        </label>
      </div>
      <div class="menu-line"></div>
      {#each goMenu(page) as item (item.name)}
        <button
          class="menu-item"
          onclick={() => {
            close();
            void item.run?.();
          }}
        >
          <span class="grow">{item.name}</span>
          {#if item.key}
            <kbd>{item.key}</kbd>
          {/if}
        </button>
      {/each}
    </Popover.Content>
  </Popover.Portal>
</Popover.Root>

<style>
.speed {
  display: grid;
  gap: 8px;
  padding: 8px 12px 4px;
}
input[type="range"] {
  flex: 1 0 100%;
}
button {
  width: 100%;
  text-align: left;
}
</style>
