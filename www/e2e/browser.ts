/** How the browser is started, for tests and pictures alike. */
export const executablePath = process.env.CHROMIUM_PATH ?? '/usr/bin/chromium';

/** No sandbox, as in containers; and nothing that would reach for a network. */
export const args = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** Where the tests serve the built page: below a path, because the site works under any. */
export const PORT = process.env.FLOTILLA_PORT ?? '4713';
export const BASE = '/flotilla/';
export const ADDRESS = `http://127.0.0.1:${PORT}${BASE}`;
/** The same page, as a double click on its file opens it. */
export const AS_FILE = new URL('../../dist/index.html', import.meta.url).href;

/**
 * Returns the storage of a visitor who has dismissed the first screen's card and chosen these
 * settings. All other settings are a new visitor's.
 */
export function storageWith(settings: Record<string, string>) {
  const stored = { 'flotilla.lessons': '{"greeted":true}', ...settings };
  const localStorage = Object.entries(stored).map(([name, value]) => ({ name, value }));
  return { cookies: [], origins: [{ origin: new URL(ADDRESS).origin, localStorage }] };
}
