/** A comparison that the visitor has changed, in the form in which the browser stores it. */
import type { SettingChange } from '../engine/core';
import { parseCount, parseList, parseObject, parseRecord, parseString } from './parse';

/** The fields are those of `Compare`. */
export interface StoredComparison {
  incident: number;
  paths: string[];
  drafts: Record<string, string | undefined>;
  changes: SettingChange[];
  files: string[];
}

export function parseComparison(value: unknown): StoredComparison {
  const { incident, paths, drafts, changes, files } = parseObject(value);
  return {
    incident: parseCount(incident),
    paths: parseList(paths, parseString),
    drafts: parseRecord(drafts, parseString),
    changes: parseList(changes, parseChange),
    files: parseList(files, parseString),
  };
}

function parseChange(change: unknown): SettingChange {
  const { path, value } = parseObject(change);
  return { path: parseString(path), value: parseString(value) };
}
