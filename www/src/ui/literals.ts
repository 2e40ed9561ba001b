/**
 * Finds the parts of a sentence that a browser's translation must leave alone, such as names and
 * Redis commands.
 */

/** Words in capitals that usually do not begin a Redis command. */
const ABBREVIATIONS = 'CPU|FIFO|HTML|JSON|LFU|LRU|OOM|PNG|TLS|TOML|TTL|URL';
/** English words that end a command's arguments, because the sentence goes on with them. */
const PROSE =
  'after|again|an|and|are|as|at|before|but|by|can|changes|for|from|gets|has|in|into|is|needs|of|on|or|takes|that|the|through|to|until|waits|was|when|which|while|with';
const ARGUMENT = String.raw` (?!(?:${PROSE})\b(?![-:]\w))(?:"[^"]*"|[^\s"]*[^\s".,;:?)])`;
const COMMAND = String.raw`\b(?!(?:${ABBREVIATIONS})\b)[A-Z][A-Z_]{2,}\b(?:${ARGUMENT})*`;
const NAME = String.raw`\b(?:[nc]\d+|Flotilla|OK|nil)\b`;
/** Matches a text without words, such as the clock's, which changes with each frame. */
const ONLY_NUMBER = String.raw`^\s*\d[\d\s.,:]*(?:%|m?s)?\s*$`;
const LITERAL = new RegExp(`(${ONLY_NUMBER}|${COMMAND}|${NAME})`);

/**
 * Splits a text into prose and literals: names of servers and clients, and Redis commands with
 * their arguments.
 */
export const splitLiterals = (text: string): { text: string; isLiteral: boolean }[] =>
  text
    .split(LITERAL)
    .map((part, at) => ({ text: part, isLiteral: at % 2 === 1 }))
    .filter((part) => part.text !== '');
