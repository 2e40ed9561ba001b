/** What the playground says about each rule that a reader can write. The core names its values. */
export const RULES = [
  {
    name: 'vote',
    tab: 'Vote',
    question: 'A candidate asks for my vote. I grant it if',
    example: 'voted_for == none and …',
  },
  {
    name: 'append',
    tab: 'Append',
    question: 'A leader sends me entries, or a heartbeat. I accept if',
    example: 'prev_index <= my_last_index and …',
  },
  {
    name: 'commit',
    tab: 'Commit',
    question: 'I lead. I commit an entry, and all before it, if',
    example: 'copies >= 2 and …',
  },
] as const;

export type RuleName = (typeof RULES)[number]['name'];
