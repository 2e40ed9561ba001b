/** Files in and out, and the clipboard. */
import { checkFileSize, checkSavable, MAX_SCENARIO_BYTES } from './size';

/** A name of a scenario as the stem of a file. */
export const stem = (name: string, otherwise = 'scenario'): string =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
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

/** @throws Error when the page would not open the file again. */
export function saveToml(name: string, toml: string): void {
  checkSavable(toml);
  save(`${name}.toml`, new Blob([toml], { type: 'application/toml' }));
}

/** Also one that the page can't open, so that it can say why. */
async function isScenario(file: File): Promise<boolean> {
  if (/\.toml$/i.test(file.name)) return true;
  return /flotilla["']?\s*=/.test(await file.slice(0, MAX_SCENARIO_BYTES).text());
}

/** Reads a file that is no recording and no trace. @throws Error when it is no scenario, too large, or not text. */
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

/** True when the text is in the clipboard; without permission it is not. */
export async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return false;
  }
}
