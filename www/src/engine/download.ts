/**
 * Downloads the WebAssembly, and compiles it while it arrives. Every worker gets this one module.
 * The download begins when this file is imported, which is before the rest of the page is there.
 */
import address from '../wasm/flotilla_web_bg.wasm?url';

/**
 * The file's size in bytes, from the build. `Content-Length` is smaller or missing if the host
 * compresses.
 */
declare const CORE_SIZE: number;

let received = 0;
const watchers = new Set<(part: number) => void>();
const progress = (): number => Math.min(1, received / CORE_SIZE);

/**
 * Reports the progress from 0 to 1, now and after each chunk. Returns a function that unsubscribes.
 */
export function watchDownload(watcher: (part: number) => void): () => void {
  watchers.add(watcher);
  watcher(progress());
  return () => watchers.delete(watcher);
}

async function trackProgress({ body }: Response): Promise<void> {
  const reader = body?.getReader();
  for (let chunk = await reader?.read(); chunk?.value; chunk = await reader?.read()) {
    received += chunk.value.length;
    for (const watcher of watchers) watcher(progress());
  }
}

async function compile(response: Response): Promise<WebAssembly.Module> {
  // Browsers compile a stream only if it has this type, which some hosts don't know.
  return response.headers.get('Content-Type') === 'application/wasm'
    ? WebAssembly.compileStreaming(response)
    : WebAssembly.compile(await response.arrayBuffer());
}

async function download(): Promise<WebAssembly.Module> {
  const response = await fetch(address);
  if (!response.ok) throw new Error(`The host answered ${response.status} for ${response.url}`);
  // The compiler gets the response itself: only then does a browser keep the compiled code.
  const [, module] = await Promise.all([trackProgress(response.clone()), compile(response)]);
  return module;
}

export const compiledCore: Promise<WebAssembly.Module> = download();
// The engine reports a failure. Until there is an engine, the rejection must not count as
// unhandled.
compiledCore.catch(() => undefined);
