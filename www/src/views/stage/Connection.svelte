<script lang="ts">
/**
 * A Redis client's connection to its server: a solid line with a plug at each end. Of a broken one,
 * a stub at the client remains.
 */
import { pointOnRoute, type Route, routePath } from '../../drawing/geometry';

interface Props {
  client: number;
  route: Route;
  isBroken: boolean;
}
let { client, route, isBroken }: Props = $props();

/** The longest stub, and the distance from its end to the middle of the cross, in pixels. */
const STUB = 56;
const GAP = 12;

const { from, to } = $derived(route);
const length = $derived(Math.hypot(to.x - from.x, to.y - from.y) || 1);
const stub = $derived(Math.max(0, Math.min(STUB, length / 2 - GAP)));
const end = $derived(pointOnRoute(route, stub / length));
const cross = $derived(pointOnRoute(route, Math.min(1, (stub + GAP) / length)));
</script>

<g class={{ broken: isBroken }} data-connection={client} data-broken={isBroken}>
  <circle cx={from.x} cy={from.y} r="3.5" />
  {#if isBroken}
    <path d="M{from.x} {from.y}L{end.x} {end.y}" />
    <path d="M{cross.x - 5} {cross.y - 5}l10 10m0 -10l-10 10" />
  {:else}
    <path d={routePath(route)} />
    <circle cx={to.x} cy={to.y} r="3.5" />
  {/if}
</g>

<style>
g {
  color: var(--soft);
  pointer-events: none;
}
.broken {
  color: var(--warn);
}
circle {
  fill: currentColor;
}
path {
  fill: none;
  stroke: currentColor;
  stroke-width: 1.6;
  stroke-linecap: round;
}
</style>
