/** Turns the options of `Cluster.create` into a run. */

import { HEADER } from '../src/state/share/newest-level.js';
import { type SettingChange, serverLimits } from '../src/wasm/flotilla_web.js';
import { integer, invalid } from './arguments.js';
import { Run } from './run.js';
import type { CreateOptions } from './types.js';

/** The options that only `Cluster.create` has. */
export const CREATE_OPTIONS = [
  'servers',
  'seed',
  'release',
  'clients',
  'settings',
  'bugs',
  'limits',
] as const;
/** The size of the largest cluster. It equals `bounds::NODES` in the core. */
const MAX_SERVERS = 9;
/** The setting `clients.count` allows 64, and `Cluster.command` uses one of them. */
const MAX_CLIENTS = 63;

/** Returns a new run at time 0. The bindings must be loaded. */
export function createRun(options: CreateOptions): Run {
  const { servers = 3, seed = 0, clients = 0, settings = {}, bugs = [], limits } = options;
  const changes = [...limitChanges(limits), ...settingChanges(settings)];
  if (!Array.isArray(bugs) || bugs.some((bug) => typeof bug !== 'string'))
    throw invalid('bugs', bugs, "an array of names, such as ['votes-twice']");

  const scenario = `${HEADER}
    name = "From JavaScript"
    seed = ${integer('seed', seed, 0, Number.MAX_SAFE_INTEGER)}
    nodes = ${integer('servers', servers, 1, MAX_SERVERS)}
    end = "10s"
    clients = { count = ${1 + integer('clients', clients, 0, MAX_CLIENTS)} }`;
  return new Run(scenario, changes, bugs);
}

function limitChanges(limits: CreateOptions['limits']): SettingChange[] {
  if (limits === undefined) return [];
  if (limits === 'server') return serverLimits();
  throw invalid('limits', limits, '"server", or left out');
}

function settingChanges(settings: CreateOptions['settings']): SettingChange[] {
  const expected = "an object such as { 'raft.pre_vote': false }";
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings))
    throw invalid('settings', settings, expected);

  return Object.entries(settings).map(([path, value]) => {
    if (path === 'clients.count') throw invalid(path, value, 'set with the option `clients`');
    if (!['string', 'number', 'boolean'].includes(typeof value)) {
      throw invalid(`the setting ${path}`, value, `a string, number or boolean, in ${expected}`);
    }
    return { path, value: String(value) };
  });
}
