/** Mounts the full page. `embed.ts` mounts the small one for frames. */
import { mount, unmount } from 'svelte';
import App from './app/App.svelte';

export function show(target: HTMLElement): void {
  const app = mount(App, { target });
  // For tests, which begin anew without loading the scripts again.
  Object.assign(globalThis, {
    flotillaApp: { unmount: () => unmount(app), mount: () => show(target) },
  });
}
