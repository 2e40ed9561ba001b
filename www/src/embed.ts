/** The small form of the playground, for a frame in an article. */
import { mount } from 'svelte';
import Embed from './app/embed/Embed.svelte';

export function show(target: HTMLElement): void {
  target.classList.add('embed');
  mount(Embed, { target });
}
