/** Finds the commands in a text that was typed, or pasted from a manual or a terminal. */

/** A Redis prompt such as `>`, `redis>`, `127.0.0.1:6379[1]>` or `c2(TX)>`. */
const REDIS_PROMPT = /^(?:redis )?[\w.:/[\]()-]*[>›❯]\s*/;
/** A shell's prompt such as `$`, `ada@db1:~$`, `ada@Mac ~ %` or `PS C:\Users\ada>`. */
const SHELL_PROMPT = /^(?:(?:[^\s@]+@\S+(?: \S+ ?)?)?[$%]|(?:PS )?[A-Z]:\\[^>]*>)(?:\s+|$)/;
const PROMPT = new RegExp(`${REDIS_PROMPT.source}|${SHELL_PROMPT.source}`);
/** A call of `redis-cli`, with the options that choose a server. */
const PROGRAM = /^(?:redis|valkey)-cli(?:\s+-[hp]\s+\S+)*(?:\s+|$)/;

/** Returns the commands without their prompts. A pasted session's replies are left out. */
export function commandsIn(text: string): string[] {
  const lines = text.split(/[\r\n]+/).flatMap((line) => line.trim() || []);
  const isSession = PROMPT.test(lines[0] ?? '') || lines.some((line) => REDIS_PROMPT.test(line));
  return lines
    .filter((line) => !isSession || PROMPT.test(line))
    .flatMap((line) => line.replace(PROMPT, '').replace(PROGRAM, '') || []);
}
