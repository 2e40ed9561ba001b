/** The reader's color theme, as reactive state. */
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

  /**
   * Shows a theme without storing it. In an embedded frame, the article's choice overrides the
   * reader's.
   */
  showOnce(name: string | null): void {
    this.theme = themeNamed(name);
    showTheme(this.theme);
  }
}
