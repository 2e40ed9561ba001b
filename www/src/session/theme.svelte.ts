import { nextTheme, showTheme, storedTheme, type Theme, themeNamed } from './theme-setting';

export class ThemeChoice {
  theme: Theme = $state(storedTheme());

  constructor() {
    showTheme(this.theme);
  }

  next(): void {
    this.theme = nextTheme(this.theme);
    showTheme(this.theme);
  }

  /** For a frame, whose article decides. It is not stored, and the reader's choice in the full page doesn't count. */
  showOnce(name: string | null): void {
    this.theme = themeNamed(name);
    showTheme(this.theme);
  }
}
