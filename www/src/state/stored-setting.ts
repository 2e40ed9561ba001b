/** Small choices of the visitor that the browser remembers. */

export function readSetting(name: string): string | null {
  try {
    return localStorage.getItem(name);
  } catch {
    return null;
  }
}

/**
 * Stores a choice. Returns false if the browser doesn't store it. The choice then lasts as long as
 * the page.
 */
export function writeSetting(name: string, value: string): boolean {
  try {
    localStorage.setItem(name, value);
    return true;
  } catch {
    return false;
  }
}
