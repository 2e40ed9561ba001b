/** The errors of commands, which tell a program whether it is safe to repeat them. */

/**
 * - `uncertain`: the command may have taken effect, or may do so later.
 * - `not-applied`: the command did not take effect and never will, so it is safe to retry.
 * - `reply`: the server rejected the command with an error such as `WRONGTYPE`.
 */
export type ErrorKind = 'uncertain' | 'not-applied' | 'reply';

/** A command has failed in the simulated cluster. */
export class CommandError extends Error {
  override name = 'CommandError';
  readonly kind: ErrorKind;

  constructor(kind: ErrorKind, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.kind = kind;
  }
}

/** A command has failed because its connection did. Any MULTI, WATCH or SELECT is lost with it. */
export class ConnectionError extends CommandError {
  override name = 'ConnectionError';
}

/** Converts an error reply, whose first word tells whether the command may have taken effect. */
export function replyError(message: string): CommandError {
  const [code] = message.split(' ', 1);
  if (code === 'UNCERTAIN') return new CommandError('uncertain', message);
  if (code === 'CLUSTERDOWN') return new CommandError('not-applied', message);
  return new CommandError('reply', message);
}
