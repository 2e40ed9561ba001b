/**
 * Stores the editor's draft, which is a text that was not run yet. The session storage has this
 * tab's draft, and the local storage has the newest of all tabs, for the next visit.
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

/** Tells whether this tab has a draft, as it does after a reload during editing. */
export const hasOwnDraft = (): boolean => read('sessionStorage') !== undefined;

export const savedDraft = (): string | undefined => read('sessionStorage') ?? read('localStorage');

/** Stores a draft. Returns false if the browser doesn't store it. */
export function saveDraft(text: string): boolean {
  try {
    for (const store of STORES) window[store].setItem(KEY, text);
    return true;
  } catch {
    return false;
  }
}

/** Deletes the stored draft if it equals `text`, so that another tab's draft stays. */
export function forgetDraft(text: string): void {
  for (const store of STORES) if (read(store) === text) window[store].removeItem(KEY);
}
