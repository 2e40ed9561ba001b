/** The lazy part of the core: Redis commands and recordings. `xtask/bindgen/src/split.rs` makes it. */
import { type InitOutput, setLazyLoader } from '../wasm/flotilla_web.js';

/** `read` is called when the core first needs that part, in the middle of a call. */
export function addLazyPart(core: InitOutput, read: () => BufferSource): void {
  const first = core as unknown as WebAssembly.ModuleImports;
  setLazyLoader(() => new WebAssembly.Instance(new WebAssembly.Module(read()), { first }));
}
