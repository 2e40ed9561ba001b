/**
 * The service worker, which caches one whole version of the site and serves it without a network.
 *
 * A version is cached only if every file has arrived with the digest that the build recorded.
 * Assets have a digest in their names, so an open page goes on with its own version after the next
 * one is installed; the previous version is kept for it. The worker alone decides which version a
 * page gets, when that page loads.
 *
 * If the page registers it with `?network-first`, the cache answers only when the server doesn't.
 */
/// <reference lib="webworker" />
/**
 * The version, and the SHA-256 of each file by its path. The build writes this in front of the
 * code.
 */
declare const SITE: { version: string; files: Record<string, string> };

const worker = self as unknown as ServiceWorkerGlobalScope;
const PAGE = 'index.html';
const scope = new URL(worker.registration.scope);
/** Sites under other paths of the same origin have caches of their own. */
const family = `flotilla ${scope.pathname} `;
const own = family + SITE.version;
const isNetworkFirst = new URLSearchParams(worker.location.search).has('network-first');

worker.addEventListener('install', (event) => {
  // Open pages keep their files, so the new version need not wait until they are closed.
  event.waitUntil(keepAll().then(() => worker.skipWaiting()));
});

worker.addEventListener('activate', (event) => {
  event.waitUntil(forgetOld().then(() => worker.clients.claim()));
});

worker.addEventListener('fetch', (event) => {
  const { request } = event;
  const url = new URL(request.url);
  const inside = url.origin === scope.origin && url.pathname.startsWith(scope.pathname);
  if (request.method !== 'GET' || !inside) return;
  const path = url.pathname.slice(scope.pathname.length);
  if (request.mode === 'navigate') {
    if (path === '' || path === PAGE) event.respondWith(answer(PAGE, request));
  } else if (path in SITE.files || path.startsWith('assets/')) {
    event.respondWith(answer(path, request));
  }
});

const address = (path: string): URL => new URL(path === PAGE ? './' : path, scope);

/**
 * Answers a request for a file of the site. An asset's name has a digest, so its cached copy is
 * never stale.
 */
function answer(path: string, request: Request): Promise<Response> {
  if (isNetworkFirst && !path.startsWith('assets/'))
    return fetch(request).catch(() => kept(path, request));
  return kept(path, request);
}

/** Answers from this version's cache, or else from an older one or the network. */
async function kept(path: string, request: Request): Promise<Response> {
  const found = (await (await caches.open(own)).match(address(path))) ?? (await older(path));
  return found ?? fetch(request);
}

/** Finds a file that only an earlier version has, for a page that is still open. */
async function older(path: string): Promise<Response | undefined> {
  if (path === PAGE) return undefined;
  for (const name of await versions()) {
    const found = await (await caches.open(name)).match(address(path));
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Lists the caches of this site, the oldest first. */
async function versions(): Promise<string[]> {
  return (await caches.keys()).filter((name) => name.startsWith(family));
}

/** Caches all files of this version, or none if one is missing or wrong. */
async function keepAll(): Promise<void> {
  const cache = await caches.open(own);
  try {
    await Promise.all(
      Object.entries(SITE.files).map(async ([path, digest]) => {
        const old = await older(path);
        const copy = old && (await whole(old, digest));
        const fresh = copy ?? (await download(path, digest));
        if (fresh === undefined) throw new Error(`${path} is not of version ${SITE.version}`);
        await cache.put(address(path), fresh);
      }),
    );
  } catch (error) {
    await caches.delete(own);
    throw error;
  }
}

/**
 * Fetches a file, and returns it if it is whole. For an asset, the browser's cached copy saves a
 * second download. But that may be an error that the host once answered, which only `reload`
 * replaces.
 */
async function download(path: string, digest: string): Promise<Response | undefined> {
  const ask = async (cache: RequestCache): Promise<Response | undefined> =>
    whole(await fetch(address(path), { cache }), digest);
  return (await ask(path.startsWith('assets/') ? 'force-cache' : 'no-cache')) ?? ask('reload');
}

/** Returns the response, if it is exactly the file that was built. */
async function whole(response: Response, digest: string): Promise<Response | undefined> {
  if (!response.ok) return undefined;
  const content = await response.arrayBuffer();
  const found = new Uint8Array(await crypto.subtle.digest('SHA-256', content));
  const hex = Array.from(found, (byte) => byte.toString(16).padStart(2, '0')).join('');
  if (hex !== digest) return undefined;
  const type = response.headers.get('Content-Type') ?? 'application/octet-stream';
  return new Response(content, { headers: { 'Content-Type': type } });
}

async function forgetOld(): Promise<void> {
  const others = (await versions()).filter((name) => name !== own);
  await Promise.all(others.slice(0, -1).map((name) => caches.delete(name)));
}
