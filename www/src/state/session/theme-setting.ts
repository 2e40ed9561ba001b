/** The color theme, light or dark. The playground and the manual share the reader's choice. */
import { readSetting, writeSetting } from '../stored-setting';

export type Theme = 'system' | 'light' | 'dark';

const KEY = 'flotilla.theme';
const ORDER: Theme[] = ['system', 'light', 'dark'];

export const themeNamed = (name: string | null): Theme =>
  ORDER.find((theme) => theme === name) ?? 'system';

export const storedTheme = (): Theme => themeNamed(readSetting(KEY));

/** Returns the theme after `theme`, and stores it as the reader's choice. */
export function nextTheme(theme: Theme): Theme {
  const next = ORDER[ORDER.indexOf(theme) + 1] ?? 'system';
  writeSetting(KEY, next);
  return next;
}

export function showTheme(theme: Theme, { documentElement: root } = document): void {
  if (theme === 'system') delete root.dataset.theme;
  else root.dataset.theme = theme;
}
