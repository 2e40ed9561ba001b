<script lang="ts">
/**
 * A line on the stage between the cards of two clients that both believe that they hold the lock.
 */
import { CARD, type Point } from '../../drawing/geometry';

let { one, other, color }: { one: Point; other: Point; color: string } = $props();
const gap = $derived(other.y - one.y - CARD.height);
</script>

<!-- Draw the line only if its text fits between the cards, and no third card does. -->
{#if gap > 30 && gap < CARD.height}
  <g transform="translate({one.x} {(one.y + other.y) / 2})" style:color data-holders>
    <path d="M0 {-gap / 2}V-10M0 10V{gap / 2}" />
    <text y="4.5">two holders</text>
  </g>
{/if}

<style>
path {
  stroke: currentColor;
  stroke-width: 1.6;
}
text {
  fill: currentColor;
  font-size: 14px;
  font-weight: 600;
  text-anchor: middle;
}
</style>
