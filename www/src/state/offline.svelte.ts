/** Registers the service worker, which keeps the site for use without a network. */

/** The least time between two checks for a newer version, in milliseconds. */
const CHECK_EVERY = 3_600_000;

/** On these hosts, the same port may serve a new build or another program at any time. */
export const LOOPBACK = ['localhost', '127.0.0.1', '[::1]'];

export class Offline {
  /** Whether a newer version of the playground is available after a reload. */
  newer = $state(false);
  /** Whether the service worker has that version whole, so that a reload is sure to show it. */
  isReplaced = $state(false);
  /** Whether `updateNow` has found a newer version, which is still loading. */
  isUpdating = $state(false);
  #checkedAt = 0;
  /**
   * The service worker that answers the page's requests. It may change before `begin` is called.
   */
  #controller = navigator.serviceWorker?.controller ?? null;

  /**
   * Registers the worker. Call it once the page is shown, because storing files must not delay
   * that.
   */
  async begin(): Promise<void> {
    // If a part of the playground fails to load, assume that a newer version has replaced its file
    // on the host.
    addEventListener('vite:preloadError', () => {
      this.newer = true;
    });
    if (!import.meta.env.PROD || !('serviceWorker' in navigator)) return;

    const isNetworkFirst = LOOPBACK.includes(location.hostname);
    // A page that came from the network is as new as the worker that follows it.
    if (!isNetworkFirst) this.#watch(navigator.serviceWorker);
    const script = isNetworkFirst ? './sw.js?network-first' : './sw.js';
    try {
      const registration = await navigator.serviceWorker.register(script, {
        updateViaCache: 'none',
      });
      this.#checkedAt = Date.now();
      document.addEventListener('visibilitychange', () => this.#checkForUpdate(registration));
    } catch {
      // The playground also works without a service worker, as long as there is a network.
    }
  }

  /** Asks the host for a newer version at once, and follows its download. */
  async updateNow(): Promise<void> {
    if (this.#controller === null || LOOPBACK.includes(location.hostname)) return;
    const registration = await navigator.serviceWorker.ready;
    // This fails without a network.
    await registration.update().catch(() => undefined);

    const next = registration.installing ?? registration.waiting;
    this.isUpdating = next !== null;
    next?.addEventListener('statechange', () => {
      this.isUpdating = next.state !== 'activated' && next.state !== 'redundant';
    });
  }

  #watch(container: ServiceWorkerContainer): void {
    const compare = (): void => {
      this.isReplaced ||= this.#controller !== null && container.controller !== this.#controller;
      this.newer ||= this.isReplaced;
      this.#controller = container.controller;
    };
    container.addEventListener('controllerchange', compare);
    compare();
  }

  #checkForUpdate(registration: ServiceWorkerRegistration): void {
    if (document.hidden || Date.now() - this.#checkedAt < CHECK_EVERY) return;
    this.#checkedAt = Date.now();
    registration.update().catch(() => {
      // There is no network.
    });
  }
}
