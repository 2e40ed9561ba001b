/** Tables of logs to begin with. The figures are those of the Raft paper. */
export const EXAMPLES = [
  { name: 'Figure 8 (c)', text: 'S1: 1 2 4 down\nS2: 1 2\nS3: 1 2\nS4: 1\nS5: 1 3' },
  { name: 'Figure 8 (e)', text: 'S1: 1 2 4 down\nS2: 1 2 4\nS3: 1 2 4\nS4: 1\nS5: 1 3' },
  {
    name: 'Figure 7',
    text: `top: 1 1 1 4 4 5 5 6 6 6
(a)  1 1 1 4 4 5 5 6 6
(b)  1 1 1 4
(c)  1 1 1 4 4 5 5 6 6 6 6
(d)  1 1 1 4 4 5 5 6 6 6 7 7
(e)  1 1 1 4 4 4 4
(f)  1 1 1 2 2 2 3 3 3 3 3`,
  },
  { name: "The longest log can't win", text: 'S1: 1 1 1 1\nS2: 1 2\nS3: 1 2' },
  { name: 'Possible only from term 3 on', text: 'term 3\nS1: 1 1\nS2: 1 1\nS3: 1 2' },
  { name: 'Impossible logs', text: 'S1: 1 2\nS2: 1 1 2\nS3: 1' },
] as const;
