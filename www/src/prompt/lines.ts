/** The lines of a prompt: commands that went to the cluster, and between them those that did not. */
import type { ExchangeView, Operation } from '../core/core';
import { replyText, typedWord } from './reply';

export interface Line {
  /** It is shown from this step on. */
  step: number;
  /** `c1[2](TX)>` */
  label: string;
  input: string;
  /** Undefined while the client waits. */
  output: string | undefined;
  /** If the cluster has replied. */
  exchange?: ExchangeView;
}

export const promptLabel = (client: number, database: number, inTransaction: boolean): string =>
  `c${client}${database > 0 ? `[${database}]` : ''}${inTransaction ? '(TX)' : ''}>`;

function inputOf(operation: Operation): string {
  if (operation.do === 'redis') return operation.command;
  if (operation.do === 'watch') return `WATCH ${operation.of.map(typedWord).join(' ')}`;
  if (operation.do === 'set_setting') return `CONFIG SET ${operation.name} ${operation.value}`;
  return operation.do === 'batch' ? 'EXEC' : 'CONFIG SET level 2';
}

const databaseOf = (operation: Operation | undefined): number =>
  (operation && 'database' in operation && operation.database) || 0;

/** A batch is shown as the transaction that makes it, so a link shows what was typed. */
export function exchangeLines(client: number, exchange: ExchangeView): Line[] {
  const { step, operation, reply } = exchange;
  const isBatch = operation.do === 'batch';
  const database = databaseOf(isBatch ? operation.operations.at(-1) : operation);
  const label = promptLabel(client, database, isBatch);
  const last: Line = {
    step,
    label,
    input: inputOf(operation),
    ...(reply === '' ? { output: undefined } : { output: replyText(reply), exchange }),
  };
  if (!isBatch) return [last];
  const queued = operation.operations.filter((one) => one.do === 'redis');
  return [
    { step, label: promptLabel(client, database, false), input: 'MULTI', output: 'OK' },
    ...queued.map((one) => ({ step, label, input: inputOf(one), output: 'QUEUED' })),
    last,
  ];
}
