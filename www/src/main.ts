import './core/download';
import './engine/start';
import './style/tokens.css';
import './style/base.css';
import { followTranslation } from './ui/translation';

async function start(target: HTMLElement): Promise<void> {
  const small = new URLSearchParams(location.search).has('embed');
  const { show } = await (small ? import('./embed') : import('./page'));
  target.replaceChildren();
  show(target);
}

followTranslation(document.body);
const target = document.getElementById('page');
if (target === null) throw new Error('index.html has no element #page');
// Otherwise browser.js has said what the page needs.
if (!('unsupported' in document.documentElement.dataset)) {
  await start(target).catch((error: unknown) => {
    const status = document.getElementById('starting');
    if (status === null) throw error;
    status.textContent = "Flotilla didn't load. Check your connection, and reload the page.";
  });
}
