/**
 * What the manual does in the browser: the theme, live stories and search. It can be read without
 * them.
 */
import '../src/ui/style/tokens.css';
import './style.css';
import { nextTheme, showTheme, storedTheme } from '../src/state/session/theme-setting.ts';
import { CHAPTER_HEIGHT, READY } from '../src/state/share/frame.ts';
import { leaveKeysToInputMethods } from '../src/ui/keyboard.ts';
import { offerSearch } from './search.ts';

let theme = storedTheme();
showTheme(theme);
leaveKeysToInputMethods();

/**
 * Replaces each story's linked picture, which GitHub shows, by a live frame. The picture stays
 * until that is ready.
 */
function embedStories(): void {
  const links = 'main p > a[href*="../?scenario="]:has(> img)';
  for (const link of document.querySelectorAll<HTMLAnchorElement>(links)) {
    const frame = document.createElement('iframe');
    frame.title = link.querySelector('img')?.alt ?? '';
    frame.height = `${CHAPTER_HEIGHT}`;
    frame.src = `${link.href}&embed&theme=${theme}`;
    frame.inert = true;
    frame.addEventListener(READY, () => {
      frame.inert = false;
      link.remove();
    });
    link.before(frame);
  }
}

function offerThemes(button: Element): void {
  button.textContent = `Theme: ${theme}`;
  button.addEventListener('click', () => {
    theme = nextTheme(theme);
    button.textContent = `Theme: ${theme}`;
    showTheme(theme);
    for (const { contentDocument } of document.querySelectorAll('iframe'))
      if (contentDocument) showTheme(theme, contentDocument);
  });
}

document.addEventListener('DOMContentLoaded', () => {
  const menu = document.querySelector('nav');
  const button = menu?.querySelector('button');
  if (!menu || !button) throw new Error('page.njk has no menu');
  embedStories();
  offerThemes(button);
  offerSearch(menu);
  // Without a listener, older versions of Safari on iOS don't close the menu at a tap beside it.
  document.body.addEventListener('pointerdown', () => undefined);
});
