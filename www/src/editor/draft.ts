/**
 * Keeps a text that was not run yet. The session storage has this tab's, and the local storage the newest of all
 * tabs, for the next visit.
 */

const KEY = `flotilla.draft ${location.pathname.replace(/[^/]*$/, '')}`;
const STORES = ['sessionStorage', 'localStorage'] as const;

function read(store: (typeof STORES)[number]): string | undefined {
  try {
    return window[store].getItem(KEY) ?? undefined;
  } catch {
    return undefined;
  }
}

/** The page was reloaded while it had one. */
export const hasOwnDraft = (): boolean => read('sessionStorage') !== undefined;

export const savedDraft = (): string | undefined => read('sessionStorage') ?? read('localStorage');

/** Returns false if the browser doesn't store it. */
export function saveDraft(text: string): boolean {
  try {
    for (const store of STORES) window[store].setItem(KEY, text);
    return true;
  } catch {
    return false;
  }
}

/** That of another tab stays. */
export function forgetDraft(text: string): void {
  for (const store of STORES) if (read(store) === text) window[store].removeItem(KEY);
}
