/** Downloads files, reads scenario files, and writes to the clipboard. */
import { checkFileSize, checkSavable, MAX_SCENARIO_BYTES } from './size-limits';

/** Turns a name into a file name without an extension. It keeps the letters of every script. */
export const stem = (name: string, otherwise = 'scenario'): string =>
  name
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{M}\p{N}]+/gu, '-')
    .replaceAll(/^-|-$/g, '') || otherwise;

/** Offers a file for download. */
export function save(name: string, content: Blob): void {
  const url = URL.createObjectURL(content);
  const link = document.createElement('a');
  link.href = url;
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}

/**
 * Offers a scenario file for download. Throws if it is too large for the playground to open again.
 */
export function saveToml(name: string, toml: string): void {
  checkSavable(toml);
  save(`${name}.toml`, new Blob([toml], { type: 'application/toml' }));
}

/**
 * Tells whether a file looks like a scenario. An invalid one counts, so that the playground can say
 * what is wrong.
 */
async function isScenario(file: File): Promise<boolean> {
  if (/\.toml$/i.test(file.name)) return true;
  return /flotilla["']?\s*=/.test(await file.slice(0, MAX_SCENARIO_BYTES).text());
}

/**
 * Reads a file that is no recording and no trace. @throws Error when it is no scenario, too large,
 * or not text.
 */
export async function readFile(file: File): Promise<string> {
  if (!(await isScenario(file))) {
    throw new Error(
      'This file is no scenario, recording or trace. Choose one that ends in .toml, .flotilla or .jsonl.',
    );
  }
  checkFileSize(file.name, file.size);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(await file.arrayBuffer());
  } catch {
    throw new Error(`${file.name} is not a text file: a scenario is UTF-8 text`);
  }
}

/** Copies a text to the clipboard. Returns false if the browser refuses. */
export async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return false;
  }
}
