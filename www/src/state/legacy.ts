/**
 * Reads the editor's draft as releases up to 0.10.0 stored it: as plain text, with this tab's in
 * the session storage and the newest of all tabs in the local storage.
 */
import { isEmbedded } from './url-parameters';

/**
 * Passes the draft to `move`, if there is one, and deletes it if `move` returns true. Returns
 * whether it was this tab's.
 */
export function moveOldDraft(move: (text: string) => boolean): boolean {
  if (isEmbedded()) return false;
  const name = `flotilla.draft ${location.pathname.replace(/[^/]*$/, '')}`;
  try {
    const own = sessionStorage.getItem(name);
    const text = own ?? localStorage.getItem(name);
    if (text === null || !move(text)) return false;
    for (const area of [sessionStorage, localStorage])
      if (area.getItem(name) === text) area.removeItem(name);
    return own !== null;
  } catch {
    return false;
  }
}
