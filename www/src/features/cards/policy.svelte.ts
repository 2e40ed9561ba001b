import type { NodeDetail, PolicyView } from '../../engine/core';
import { REPLACED } from '../../state/session/replaced';
import type { Session } from '../../state/session/session.svelte';

/**
 * Tracks the eviction policy of a server. The core is asked again whenever the server's detail
 * changes.
 */
export function askPolicy(
  session: Session,
  detail: () => NodeDetail | undefined,
): { readonly current: PolicyView | undefined } {
  let current = $state.raw<PolicyView>();
  $effect(() => {
    const id = detail()?.id;
    if (id === undefined) return;
    void session.queue.ask('policy', id).then((policy) => {
      if (policy !== REPLACED) current = policy ?? undefined;
    });
  });
  return {
    get current() {
      return current;
    },
  };
}
