/** Finds and instantiates the WebAssembly module, which all runs share. */
import { errorText } from '../src/engine/error-text.js';
import init from '../src/wasm/flotilla_web.js';
import { hasType, invalid, isBytes } from './arguments.js';
import type { WasmSource } from './types.js';

const WASM_PATH = '../src/wasm/flotilla_web_bg.wasm';

let isLoaded = false;

/** Instantiates the module from `wasm`, or else from the package. Later calls change nothing. */
export async function load(wasm: WasmSource | undefined): Promise<void> {
  const isUrl = typeof wasm === 'string' || hasType(wasm, 'URL');
  if (wasm !== undefined && !isUrl && !isBytes(wasm) && !hasType(wasm, 'ArrayBuffer'))
    throw invalid('wasm', wasm, "the module's URL, or its bytes in a Uint8Array or an ArrayBuffer");
  if (isLoaded) return;

  try {
    const source = isUrl || wasm === undefined ? readIfFile(wasm?.toString()) : wasm;
    await init({ module_or_path: source });
  } catch (cause) {
    const what = isUrl ? wasm : 'the WebAssembly module';
    const advice = 'the option `wasm` gives its URL or bytes; see the README of flotilla-sim';
    throw new Error(`can't load ${what} (${advice}): ${errorText(cause)}`, { cause });
  }
  isLoaded = true;
}

/** Reads a file in Node.js, which can't fetch one. Leaves any other URL to the bindings. */
function readIfFile(location: string | undefined): Uint8Array | string | undefined {
  // Unlike an import, `getBuiltinModule` is invisible to bundlers.
  const fs = globalThis.process?.getBuiltinModule?.('node:fs');
  if (!fs || /^(https?|data|blob):/i.test(location ?? '')) return location;
  if (location === undefined) return fs.readFileSync(new URL(WASM_PATH, import.meta.url));
  return fs.readFileSync(location.startsWith('file:') ? new URL(location) : location);
}
