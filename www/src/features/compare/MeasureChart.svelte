<script lang="ts">
/**
 * The chart of one measure in the view Compare, with a line for each variant and a dot for each
 * run. A line's `side` is 0 for A, 1 for B, and absent for what real servers did in a recording.
 */
import type { MeasureRow, RunDot } from '../../engine/core';

let { row, onwatch }: { row: MeasureRow; onwatch: (side: number, dot: RunDot) => void } = $props();

/**
 * The vertical offsets in pixels that neighboring dots take in turn, so that they hide less of each
 * other.
 */
const LIFTS = [0, -6, 6];
/** The distance between columns of dots with the same value, in pixels. */
const COLUMN = 5;
const MOVES: Readonly<Record<string, number>> = { ArrowLeft: -1, ArrowRight: 1 };

/**
 * Returns a dot's horizontal offset. Equal dots spread around their value, but never to the left of
 * 0.
 */
function shift(dots: readonly RunDot[], index: number): number {
  const isTied = ({ value }: RunDot): boolean => value === dots[index]?.value;
  const column = (dotIndex: number): number =>
    Math.floor((dotIndex - dots.findIndex(isTied)) / LIFTS.length);
  const middle = dots[index]?.value === 0 ? 0 : column(dots.findLastIndex(isTied)) / 2;
  return (column(index) - middle) * COLUMN;
}

/** Moves the focus between dots with the arrow keys. A whole line is one tab stop. */
function move(event: KeyboardEvent & { currentTarget: HTMLElement }): void {
  const by = MOVES[event.key];
  if (by === undefined) return;
  event.preventDefault();
  event.stopPropagation();
  const { nextElementSibling, previousElementSibling } = event.currentTarget;
  const next = by > 0 ? nextElementSibling : previousElementSibling;
  if (next instanceof HTMLElement) next.focus();
}
</script>

<li aria-label={row.name}>
  <div class="name">
    <h3><span data-tip={row.about}>{row.name}</span></h3>
    <p class={['small', { soft: !row.differs }]}>{row.verdict}</p>
  </div>
  <div class="chart">
    {#each row.lines as { label, side, typical, dots } (label)}
      <div class={['line', { other: side === 1, real: side == null }]} data-line={label}>
        <b class="label" translate={side == null ? 'yes' : 'no'}>{label}</b>
        <div class="axis">
          {#each dots as dot, at (dot.seed)}
            {const left = $derived(`${(100 * dot.value) / row.scale}%`)}
            {#if side == null}
              <span class="dot" style:left></span>
            {:else}
              {const name = $derived(`${label}, seed ${dot.seed}: ${dot.text}`)}
              <button
                class="dot"
                aria-label={name}
                data-tip={name}
                tabindex={at === 0 ? 0 : -1}
                style:left
                style:margin="{LIFTS[at % LIFTS.length]}px 0 0 {shift(dots, at)}px"
                onclick={() => onwatch(side, dot)}
                onkeydown={move}
              ></button>
            {/if}
          {/each}
        </div>
        <span class="typical num">{typical}</span>
      </div>
    {/each}
    <div class="line" aria-hidden="true">
      <div class="ticks soft num">
        {#each row.ticks as tick, at (at)}
          <span>{tick}</span>
        {/each}
      </div>
    </div>
  </div>
</li>

<style>
li {
  display: grid;
  grid-template-columns: 250px minmax(0, 1fr);
  align-items: center;
  padding: 7px 0 5px;
  border-top: 1px solid var(--line);
}
.line {
  display: grid;
  grid-template-columns: 46px minmax(0, 1fr) 110px;
  align-items: center;
  color: var(--soft);
}
.other {
  color: var(--warn);
}
.real {
  color: var(--ink);
}
.label {
  padding-right: 14px;
  font-size: 13px;
  text-align: right;
}
.axis {
  position: relative;
  height: 27px;
  background: linear-gradient(var(--line), var(--line)) center / 100% 1px no-repeat;
}
.dot {
  position: absolute;
  top: 50%;
  width: 10px;
  height: 10px;
  padding: 0;
  border-radius: 50%;
  background-color: currentColor;
  translate: -50% -50%;
}
button.dot {
  opacity: 0.6;
}
button.dot:is(:hover:not(:disabled), :focus-visible) {
  z-index: 1;
  background-color: currentColor;
  opacity: 1;
  scale: 1.3;
}
.real .dot {
  border-radius: 2px;
}
.typical {
  color: var(--ink);
  line-height: 22px;
  text-align: right;
  white-space: nowrap;
}
.other .typical {
  font-weight: 700;
}
.ticks {
  display: flex;
  grid-column: 2;
  justify-content: space-between;
  font-size: 12px;
}
.ticks span {
  display: flex;
  justify-content: center;
  width: 0;
  white-space: nowrap;
}
@container (max-width: 720px) {
  li {
    grid-template-columns: minmax(0, 1fr);
  }
  .name {
    display: flex;
    flex-wrap: wrap;
    gap: 0 12px;
    align-items: baseline;
    justify-content: space-between;
  }
  .line {
    grid-template-columns: 42px minmax(0, 1fr) 72px;
  }
}
</style>
