/** Turns the options of `Cluster.create` into a run. */
import { type SettingChange, serverLimits } from '../src/wasm/flotilla_web.js';
import { integer, invalid } from './arguments.js';
import { Run } from './run.js';
import type { CreateOptions, Release } from './types.js';

/** The options that 0.9.0 added. */
export const OPTIONS_OF_0_9 = ['clients', 'settings', 'bugs', 'limits'] as const;
/** The feature level of each release. */
const LEVELS: Record<Release, number> = { '0.8.0': 8, '0.9.0': 9, '0.10.0': 10, '0.11.0': 11 };
/** The size of the largest cluster. It equals `bounds::NODES` in the core. */
const MAX_SERVERS = 9;
/** The setting `clients.count` allows 64, and `Cluster.command` uses one of them. */
const MAX_CLIENTS = 63;

/** Returns a new run at time 0. The bindings must be loaded. */
export function createRun(options: CreateOptions): Run {
  const { servers = 3, seed = 0, clients = 0, settings = {}, bugs = [], limits } = options;
  const release = releaseOf(options);
  const changes = [...limitChanges(limits), ...settingChanges(settings)];
  if (!Array.isArray(bugs) || bugs.some((bug) => typeof bug !== 'string'))
    throw invalid('bugs', bugs, "an array of names, such as ['votes-twice']");

  const scenario = `flotilla = ${LEVELS[release]}
    release = "${release}"
    name = "From JavaScript"
    seed = ${integer('seed', seed, 0, Number.MAX_SAFE_INTEGER)}
    nodes = ${integer('servers', servers, 1, MAX_SERVERS)}
    end = "10s"
    clients = { count = ${1 + integer('clients', clients, 0, MAX_CLIENTS)} }`;
  return new Run(scenario, changes, bugs);
}

/** Defaults to the first release that had these options, so that a program keeps its history. */
function releaseOf(options: CreateOptions): Release {
  const oldest = OPTIONS_OF_0_9.some((name) => options[name] !== undefined) ? '0.9.0' : '0.8.0';
  const { release = oldest } = options;
  const known = Object.keys(LEVELS);
  if (known.includes(release)) return release;
  throw invalid('release', release, `one of: ${known.join(', ')}`);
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
