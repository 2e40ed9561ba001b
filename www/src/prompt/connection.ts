/**
 * What a server keeps for a connection: its database, its watched keys and its open transaction. It turns a command
 * into a request for the cluster, or replies itself. The native server does the same in `server/src/clients`.
 */
import type { ExchangeView, Operation, RedisCommandInfo } from '../core/core';
import { needsServer, runsHere } from './help';

const DATABASES = 16;
const OK = { reply: 'OK' };
const error = (text: string): { reply: string } => ({ reply: `(error) ${text}` });

export class Connection {
  database = 0;
  /** Between MULTI and EXEC. */
  queued: Operation[] | undefined;
  /** An error since MULTI lets EXEC fail. */
  #isDoomed = false;
  #watches: ExchangeView[] = [];

  /** A line was refused before it could run. */
  refuse(): void {
    this.#isDoomed ||= this.queued !== undefined;
  }

  watch(answered: ExchangeView): void {
    this.#watches.push(answered);
  }

  /** On a branch that begins at this step, later watches never happened. */
  forgetAfter(step: number): void {
    this.#watches = this.#watches.filter((watch) => watch.step <= step);
  }

  run(
    row: RedisCommandInfo,
    args: string[],
    line: string,
  ): { reply: string } | { send: Operation } {
    const { queued, database } = this;
    if (row.runs === 'cache') {
      const send: Operation = { do: 'redis', command: line, database };
      if (queued === undefined) return { send };
      queued.push(send);
      return { reply: 'QUEUED' };
    }
    const value = /^set level ([23])$/i.exec(args.join(' '))?.[1];
    if (row.name === 'config' && !queued && value !== undefined)
      return {
        send: value === '2' ? { do: 'raise_level' } : { do: 'set_setting', name: 'level', value },
      };
    if (!runsHere(row)) {
      this.refuse();
      return error(needsServer(row));
    }
    return queued ? this.#runInTransaction(row.name, queued) : this.#runAlone(row.name, args);
  }

  #runAlone(name: string, args: string[]): ReturnType<Connection['run']> {
    const [first = ''] = args;
    switch (name) {
      case 'multi':
        this.queued = [];
        return OK;
      case 'unwatch':
        this.#reset();
        return OK;
      case 'watch':
        // A scenario file names keys as text.
        if (args.some((key) => key === '' || key.includes('\ufffd')))
          return error('WATCH needs the real server for a key that is empty or no UTF-8 text.');
        return { send: { do: 'watch', of: args, database: this.database } };
      case 'select':
        if (!/^(0|-?[1-9]\d*)$/.test(first))
          return error('ERR value is not an integer or out of range');
        if (Number(first) < 0 || Number(first) >= DATABASES)
          return error('ERR DB index is out of range');
        this.database = Number(first);
        return OK;
      default:
        return error(`ERR ${name.toUpperCase()} without MULTI`);
    }
  }

  #runInTransaction(name: string, queued: Operation[]): ReturnType<Connection['run']> {
    switch (name) {
      case 'multi':
        return error('ERR MULTI calls can not be nested');
      case 'watch':
        return error('ERR WATCH inside MULTI is not allowed');
      case 'discard':
        this.#reset();
        return OK;
      case 'exec': {
        const [isDoomed, watches] = [this.#isDoomed, this.#watches];
        this.#reset();
        if (watches.some(({ conditions }) => conditions.length === 0))
          return error('EXECABORT Transaction discarded because WATCH failed.');
        if (isDoomed) return error('EXECABORT Transaction discarded because of previous errors.');
        const operations = [...watches.flatMap(({ conditions }) => conditions), ...queued];
        return operations.length > 0
          ? { send: { do: 'batch', operations } }
          : { reply: '(empty array)' };
      }
      default:
        this.refuse();
        return error(
          `${name.toUpperCase()} inside MULTI needs the real server. Send it before MULTI.`,
        );
    }
  }

  #reset(): void {
    this.queued = undefined;
    this.#isDoomed = false;
    this.#watches = [];
  }
}
