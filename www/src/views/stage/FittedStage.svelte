<script lang="ts">
/**
 * A wrapper around `Stage` that scales it down where a small screen has no room for what a step
 * speaks of.
 */
import type { ComponentProps } from 'svelte';
import { arrangeWith, ringHeight } from '../../drawing/figure';
import { groupsOf } from '../../drawing/sites';
import Stage from './Stage.svelte';

interface Props extends ComponentProps<typeof Stage> {
  /** What needs room: the ring of servers with the step's figure, or the caches too. */
  fits: 'ring' | 'caches' | undefined;
}
let { fits, page, inset, ...rest }: Props = $props();
const { shown } = $derived(page.session);

const SCALES: readonly number[] = [1, 0.92, 0.85, 0.78, 0.7];
/**
 * The width of a phone's stage, in pixels. On a narrower one, caches take the place of the
 * messages' labels.
 */
const MIN_WIDTH = 372;
/**
 * The least height of the ring, in server radii. In a lower one, a message between two servers
 * touches the third.
 */
const MIN_RING = 2.2;
/** More than three servers need this height, in pixels. */
const MIN_HEIGHT = 200;
/** Two sites need this height for a client and the words of their connection between them. */
const MIN_SITE_HEIGHT = 135;

let width = $state(0);
let height = $state(0);
const servers = $derived(shown.nodes.length);
const clients = $derived(shown.clients.length);
/**
 * Whether a client holds a lock. The layout then needs the clients' cards, because only those show
 * it.
 */
const hasLock = $derived(shown.stage?.clients.some(({ lock }) => lock));
/** The sites as JSON, so that only a real change causes a new layout. */
const groups = $derived(JSON.stringify(groupsOf(shown.stage?.network, servers)));

function insetAt(factor: number): Props['inset'] {
  const { left, right, top, bottom } = inset;
  return { left: left / factor, right: right / factor, top: top / factor, bottom: bottom / factor };
}

function fitsAt(factor: number, needs: Props['fits']): boolean {
  const { additions } = page.figure;
  const notes = page.lessons.picture.hasNotes;
  const area = {
    width: width / factor,
    height: height / factor,
    narrow: true,
    notes,
    ...insetAt(factor),
  };
  const { layout, place } = arrangeWith(additions, area, servers, clients, JSON.parse(groups));
  if (additions.figure && place === undefined) return false;
  if (servers > 3 && area.height - area.top - area.bottom < MIN_HEIGHT) return false;
  if (servers > 2 && layout.sites.length === 0 && ringHeight(layout) < MIN_RING) return false;
  if (
    layout.sites.length === 2 &&
    layout.sites.some(({ top, bottom }) => bottom - top < MIN_SITE_HEIGHT)
  )
    return false;
  if (needs === 'ring') return true;

  if (hasLock && layout.clientSize !== 'card') return false;
  return layout.caches.length > 0 && area.width >= MIN_WIDTH;
}

const scale = $derived.by(() => {
  if (fits === undefined || width === 0) return 1;
  return (
    SCALES.find((factor) => fitsAt(factor, fits)) ??
    SCALES.find((factor) => fitsAt(factor, 'ring')) ??
    Math.min(...SCALES)
  );
});
const scaledInset = $derived(insetAt(scale));
</script>

<div class="room" bind:clientWidth={width} bind:clientHeight={height}>
  <div class={{ scaled: scale < 1 }} style:--stage-scale={scale}>
    <Stage {page} inset={scaledInset} {...rest} />
  </div>
</div>

<style>
.room {
  position: absolute;
  inset: 0;
  overflow: clip;
}
.scaled {
  position: absolute;
  width: calc(100% / var(--stage-scale));
  height: calc(100% / var(--stage-scale));
  transform-origin: 0 0;
  scale: var(--stage-scale);
}
</style>
