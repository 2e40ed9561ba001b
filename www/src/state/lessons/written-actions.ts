/** Reads the actions of a run from its scenario file, in which the core writes one on each line. */
import type { Action } from '../../engine/core';

const ROW = /^ {2}\{ at = "[^"]*", (.*) \},/gm;
/** The parts of an inline table that JSON may write differently: strings, and names of fields. */
const TOKEN = /('''|""")(.*?)\1(?!['"])|'([^']*)'|"(?:[^"\\]|\\.)*"|(\w+) =/g;

/** Returns the action with this index, or undefined if its line has a form that is not known. */
export function writtenAction(toml: string, index: number): Action | undefined {
  const [, fields] = [...toml.matchAll(ROW)][index] ?? [];
  const json = fields?.replace(TOKEN, (token, _, long?: string, short?: string, name?: string) => {
    const text = long ?? short;
    if (text !== undefined) return JSON.stringify(text);
    return name === undefined ? token : `"${name}":`;
  });

  try {
    return json === undefined ? undefined : JSON.parse(`{${json}}`);
  } catch {
    return undefined;
  }
}
