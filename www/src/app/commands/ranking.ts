/** Decides which results match a search, and in which order. It knows nothing of the playground. */
import type { Searchable } from '../../state/commands/command';
import { FILLER, wordingsOf } from './synonyms';

/**
 * Matches the ending of a word. "story" keeps its ending, because it would otherwise find "store".
 */
const ENDING = /(?<=\p{L}{3})(ions?|ing|ie[sd]|e[sd]?|s|(?<!stor)y)$/u;

/** Returns the words that matter, without their endings, so that "retries" finds "retry". */
const stemsOf = (text: string): string[] =>
  text
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .filter((word) => word !== '' && !FILLER.test(word))
    .map((word) => word.replace(ENDING, ''));

/** The kinds of matches, the best first. */
const MATCHES = [
  'term',
  'start or end of the name',
  'words of the name',
  'part of the terms',
  'part of the name',
  'keywords',
  'stems',
  // These are guesses, for a question whose words no result has all of.
  'long term among other words',
  'several words of the name',
  'term among other words',
] as const;
type Match = (typeof MATCHES)[number];

function matchOf({ name, terms = [], keywords = '' }: Searchable, text: string): Match | undefined {
  const title = name.toLowerCase();
  const searchedText = `${title} ${terms.join(' ')} ${keywords.toLowerCase()}`;
  const words = text.split(' ');
  const stems = stemsOf(text);
  const termStems = terms.map(stemsOf);
  const hasStems = (within: string): boolean =>
    stems.length > 0 && stems.every((stem) => ` ${within}`.includes(` ${stem}`));

  if (termStems.some((term) => term.toSorted().join() === stems.toSorted().join())) return 'term';
  if (title.startsWith(text) || title.endsWith(` ${text}`)) return 'start or end of the name';
  // The first keyword counts like a word of the name: "undo" must not find "undone" first.
  if (keywords.split(' ', 1)[0] === text) return 'words of the name';
  if (words.every((word) => ` ${title}`.includes(` ${word}`))) return 'words of the name';
  if (terms.length > 0 && hasStems(`${title} ${terms.join(' ')}`)) return 'part of the terms';
  if (words.every((word) => title.includes(word))) return 'part of the name';
  if (words.every((word) => searchedText.includes(word))) return 'keywords';
  if (hasStems(searchedText)) return 'stems';

  const among = termStems.filter((term) => term.every((stem) => stems.includes(stem)));
  if (among.some((term) => term.length > 1)) return 'long term among other words';
  if (stemsOf(title).filter((stem) => stems.includes(stem)).length > 1)
    return 'several words of the name';
  return among.length > 0 ? 'term among other words' : undefined;
}

/** A result that a search has found. */
export interface Found<Result> {
  result: Result;
  /** Its choices that match, if they do better than the result itself, and none does best. */
  among?: Result[];
}

/**
 * Returns the results that match `text` or a synonym, the best first. `text` is in lower case. A
 * result with choices is found once: as the choice that the words single out, or else as itself.
 */
export function ranked<Result extends Searchable>(
  results: readonly Result[],
  text: string,
): Found<Result>[] {
  const wordings = wordingsOf(text);
  const rankOf = (result: Result): number => {
    // A whole name of several words means that result. A single word may also be a term,
    // so it ranks between the first two kinds.
    if (result.name.toLowerCase() === text) return text.includes(' ') ? -1 : 0.75;
    const ranks = wordings.flatMap((wording) => {
      const match = matchOf(result, wording);
      // Of two matches of one kind, that of the typed words is the better one.
      return match ? MATCHES.indexOf(match) + (wording === text ? 0 : 0.5) : [];
    });
    return Math.min(...ranks);
  };

  type Ranked = Found<Result> & { rank: number };
  function matching(candidates: readonly Result[]): Ranked[] {
    const found = candidates
      .map(narrowed)
      .filter(({ rank }) => Number.isFinite(rank))
      .sort((one, other) => one.rank - other.rank);
    const sure = found.filter(({ rank }) => rank < MATCHES.indexOf('long term among other words'));
    return sure.length > 0 ? sure : found;
  }

  function narrowed(result: Result): Ranked {
    const rank = rankOf(result);
    const choices = matching(result.choices ?? []);
    const [best, second] = choices;
    if (best === undefined || rank <= best.rank) return { result, rank };
    if (best.rank !== second?.rank) return best;
    return { result, rank: best.rank, among: choices.flatMap((one) => one.among ?? one.result) };
  }

  return matching(results);
}
