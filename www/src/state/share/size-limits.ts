/**
 * The size limits of scenario files and traces. The core reads nothing larger, so the playground
 * writes nothing larger.
 */

/** The same limit as `bounds::TEXT` of the core. */
export const MAX_SCENARIO_BYTES = 256 << 10;
/** The core's limit. It is repeated here so that a larger file is refused before it is read. */
export const MAX_TRACE_BYTES = 32 << 20;

export const kib = (bytes: number): string => `${Math.ceil(bytes / 1024)} KiB`;

/** Throws if a file is too large to be read. */
export function checkFileSize(name: string, size: number): void {
  if (size > MAX_SCENARIO_BYTES) {
    throw new Error(
      `${name} is too large: ${kib(size)} where a scenario has at most ${kib(MAX_SCENARIO_BYTES)}`,
    );
  }
}

/** Says why a run can't be saved or shared; undefined if it can. */
export function tooLargeToSave(text: string): string | undefined {
  const size = new TextEncoder().encode(text).length;
  if (size <= MAX_SCENARIO_BYTES) return undefined;
  return `This run is too large to save or share: ${kib(size)}, and at most ${kib(MAX_SCENARIO_BYTES)} open again. Remove some actions.`;
}

/** Throws if the playground would not open this text again. */
export function checkSavable(text: string): void {
  const why = tooLargeToSave(text);
  if (why !== undefined) throw new Error(why);
}
