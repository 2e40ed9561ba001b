/** The mode Present, which scales the playground up for a projector. */
import { untrack } from 'svelte';
import { innerHeight, innerWidth } from 'svelte/reactivity/window';
import { scale } from '../ui/scale.svelte';
import type { Panel } from './panel-state.svelte';

/** The smallest layout in which the logs have their notes, and a panel fits beside the cluster. */
const LAYOUT = { width: 1080, height: 600 };

export class Presenting {
  isOn = $state(false);

  constructor(private readonly panel: Panel) {
    $effect(() => {
      const fittingScale = Math.min(
        (innerWidth.current ?? 0) / LAYOUT.width,
        (innerHeight.current ?? 0) / LAYOUT.height,
      );
      scale.ofPresent = this.isOn ? fittingScale : 0;
      document.documentElement.toggleAttribute('data-presenting', this.isOn);
    });
    // Stop presenting when Share opens, because its pictures need the playground at its usual size.
    $effect(() => {
      if (panel.shown === 'share')
        untrack(() => {
          if (this.isOn) this.toggle();
        });
    });
  }

  /**
   * Starts or stops presenting. If the browser refuses the full screen, the playground fills its
   * window.
   */
  toggle(): void {
    this.isOn = !this.isOn;
    if (this.isOn) {
      if (this.panel.shown === 'share') this.panel.close();
      document.documentElement.requestFullscreen?.().catch(() => undefined);
    } else if (document.fullscreenElement) void document.exitFullscreen();
  }
}
