/** Finds the commands in a text that was typed, or pasted from a manual or a terminal. */

/** A prompt such as `>`, `redis>`, `127.0.0.1:6379[1]>`, `c2(TX)>` or a shell's `$`. */
const PROMPT = /^(?:(?:redis )?[\w.:/[\]()-]*[>›❯]\s*|(?:\S+@\S+)?[$%](?:\s+|$))/;
/** A call of `redis-cli`, with the options that choose a server. */
const PROGRAM = /^(?:redis|valkey)-cli(?:\s+-[hp]\s+\S+)*(?:\s+|$)/;

/** Returns the commands without their prompts. A pasted session's replies are left out. */
export function commandsIn(text: string): string[] {
  const lines = text.split(/[\r\n]+/).flatMap((line) => line.trim() || []);
  const isSession = PROMPT.test(lines[0] ?? '');
  return lines
    .filter((line) => !isSession || PROMPT.test(line))
    .flatMap((line) => line.replace(PROMPT, '').replace(PROGRAM, '') || []);
}
