/** Light or dark. */
export type Theme = 'system' | 'light' | 'dark';

const KEY = 'flotilla.theme';
const ORDER: Theme[] = ['system', 'light', 'dark'];

export class ThemeChoice {
  theme: Theme = $state(stored());

  constructor() {
    this.#show();
  }

  next(): void {
    this.theme = ORDER[(ORDER.indexOf(this.theme) + 1) % ORDER.length] ?? 'system';
    this.#show();
    try {
      localStorage.setItem(KEY, this.theme);
    } catch {
      // Without storage the choice lasts as long as the page.
    }
  }

  /** For a frame, whose article decides. It is not stored, and the reader's choice in the full page doesn't count. */
  showOnce(name: string | null): void {
    this.theme = ORDER.find((theme) => theme === name) ?? 'system';
    this.#show();
  }

  #show(): void {
    const root = document.documentElement;
    if (this.theme === 'system') delete root.dataset.theme;
    else root.dataset.theme = this.theme;
  }
}

function stored(): Theme {
  try {
    return ORDER.find((theme) => theme === localStorage.getItem(KEY)) ?? 'system';
  } catch {
    return 'system';
  }
}
