/** Turns a form into a request. The core decides which requests there are, and their fields. */
import type { Action, Field, Operation, Verb } from '../engine/core';

/**
 * The form's texts by field name. A field keeps its value in other requests that have the same
 * field.
 */
export type FormValues = Record<string, string>;

export const INITIAL_VALUES: FormValues = {
  key: 'color',
  value: 'blue',
  of: 'color size',
  command: 'INCR visits',
};

/** Labels for fields whose names are not clear enough. */
const LABELS: Record<string, string> = {
  ttl: 'Expires after (ms)',
  expected: 'Only if version is',
  of: 'Keys, separated by spaces',
  prefix: 'Starts with',
  node: 'Server to ask',
  path: 'Kind of read',
  exists: 'Must exist',
  at_time: 'Expires at (ms since the start)',
  time: 'Expires at (ms since the start)',
  name: 'Setting',
};

/**
 * The displayed name of each request: its Redis command, if it has one. Scenario files use the
 * core's names.
 */
const NAMES: Record<string, string> = {
  put: 'SET',
  get: 'GET',
  delete: 'DEL',
  touch: 'PEXPIRE',
  compare_and_swap: 'Compare and set',
  increment: 'INCRBY',
  append: 'APPEND',
  get_many: 'MGET',
  list: 'List keys',
  put_when: 'SET NX or XX',
  expect: 'Expect version',
  expire_at: 'PEXPIREAT',
  get_expiry: 'PEXPIRETIME',
  count: 'DBSIZE',
  scan: 'SCAN',
  set_setting: 'CONFIG SET',
  redis: 'Any Redis command',
};
export const requestName = (verb: string): string =>
  NAMES[verb] ?? `${verb.charAt(0).toUpperCase()}${verb.slice(1).replaceAll('_', ' ')}`;

/** Kinds of reads. */
const READS: Record<string, string> = {
  quorum: 'ask a majority',
  lease: 'by lease',
  stale: 'by itself, maybe stale',
  log: 'through the log',
};
export const readName = (choice: string): string => READS[choice] ?? choice;

export const fieldLabel = (field: Field): string =>
  LABELS[field.name] ?? `${field.name.charAt(0).toUpperCase()}${field.name.slice(1)}`;

/** Returns the texts and numbers of a request, for the form. */
export const formValues = (request: Action): FormValues =>
  Object.fromEntries(
    Object.entries(request).flatMap(([name, value]) =>
      ['string', 'number'].includes(typeof value) ? [[name, String(value)]] : [],
    ),
  );

/** The fields that have no meaning in a batch, which always goes through the log. */
const NOT_IN_BATCH = ['node', 'path'];

export function buildRequest(verb: Verb, values: FormValues, inBatch = false): Operation {
  const fields = verb.fields.filter((field) => !inBatch || !NOT_IN_BATCH.includes(field.name));
  const entries = fields.flatMap((field) => {
    const text = values[field.name] ?? '';
    return text === '' && field.optional ? [] : [[field.name, fieldValue(field, text)]];
  });
  // The cast is safe: the fields come from the core's own declaration, and the core refuses any
  // other request.
  return { do: verb.name, ...Object.fromEntries(entries) } as Operation;
}

function fieldValue({ kind }: Field, text: string): unknown {
  switch (kind) {
    case 'duration':
      return `${text}ms`;
    case 'texts':
      return text.split(/\s+/).filter((name) => name !== '');
    case 'count':
    case 'number':
    case 'server':
      return Number(text);
    case 'text':
    case 'client':
    case 'message':
      return text;
    case 'switch':
      return text === 'true';
    case 'servers':
    case 'groups':
    case 'operations':
    case 'keep':
      throw new Error(`a form has no field for ${kind}`);
  }
  return text;
}

export const requestText = ({ do: verb, ...fields }: Operation): string =>
  [requestName(verb), ...Object.values(fields).flat()].join(' ');
