/** What the page says about each rule that a reader can write. The core names its values. */
export const RULES = [
  {
    name: 'vote',
    tab: 'Vote',
    title: 'Grant a vote',
    about: 'When may a server vote for a candidate?',
    question: 'A candidate asks for my vote. I grant it if',
    example: 'voted_for == none and …',
  },
  {
    name: 'append',
    tab: 'Append',
    title: 'Accept an append',
    about: "When may a follower take a leader's entries?",
    question: 'A leader sends me entries, or a heartbeat. I accept if',
    example: 'prev_index <= my_last_index and …',
  },
  {
    name: 'commit',
    tab: 'Commit',
    title: 'Commit an entry',
    about: 'When is an entry safe forever?',
    question: 'I lead. I commit an entry, and all before it, if',
    example: 'copies >= 2 and …',
  },
] as const;

export type RuleName = (typeof RULES)[number]['name'];
