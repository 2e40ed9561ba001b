/** What a translation must leave as it is in a sentence. */

/** Words in capitals that begin no command, or are mostly no command in a text. */
const ABBREVIATIONS = 'CPU|FIFO|HTML|JSON|LFU|LRU|OOM|PNG|TLS|TOML|TTL|URL';
/** A command ends before a word with which a sentence goes on. */
const PROSE =
  'after|again|an|and|are|as|at|before|but|by|can|changes|for|from|gets|has|in|into|is|needs|of|on|or|takes|that|the|through|to|until|waits|was|when|which|while|with';
const ARGUMENT = String.raw` (?!(?:${PROSE})\b(?![-:]\w))(?:"[^"]*"|[^\s"]*[^\s".,;:?)])`;
const COMMAND = String.raw`\b(?!(?:${ABBREVIATIONS})\b)[A-Z][A-Z_]{2,}\b(?:${ARGUMENT})*`;
const NAME = String.raw`\b(?:[nc]\d+|Flotilla|OK|nil)\b`;
/** A text such as the clock's changes with each frame, and has no word. */
const ONLY_NUMBER = String.raw`^\s*\d[\d\s.,:]*(?:%|m?s)?\s*$`;
const LITERAL = new RegExp(`(${ONLY_NUMBER}|${COMMAND}|${NAME})`);

/** Literals are the names of servers and clients, and Redis commands with their arguments. */
export const splitLiterals = (text: string): { text: string; isLiteral: boolean }[] =>
  text
    .split(LITERAL)
    .map((part, at) => ({ text: part, isLiteral: at % 2 === 1 }))
    .filter((part) => part.text !== '');
