/** What engineers call things, and the words that the page has for them. */
const SYNONYMS: readonly (readonly [RegExp, ...string[]])[] = [
  [/.*\b(flap|intermittent|unstable).*/, 'cut links', 'a server returns', 'slow down a link'],
  [/(cache )?(hit|miss) (ratio|rate)|cache (hit|miss)\w*/, 'hit rate', 'show charts'],
  [
    /(snapshot|compaction) (interval|frequency|threshold|count)/,
    'snapshot.entries',
    'snapshot.log_bytes',
  ],
  [/\b(throughput|qps|rps)\b/, 'show charts', 'workload'],
  [/\b(rtt|round trip|jitter)\b/, 'latency'],
  [/\b(maxmemory|memory limit|cache size)\b/, 'capacity'],
  [/\b(node|replica|peer)s?\b/, 'server'],
  [/\b(master|primary)\b/, 'leader'],
  [/\bpacket loss\b/, 'loss'],
  [/\bnetsplit\b/, 'partition'],
  [/\bskew\b/, 'drift'],
  [/\bprevote\b/, 'pre-vote'],
  [/\breboot\b/, 'restart'],
];

/** The same search in the words of the page. `text` is in lower case. */
export const reworded = (text: string): string[] =>
  SYNONYMS.flatMap(([theirs, ...ours]) =>
    theirs.test(text) ? ours.map((one) => text.replace(theirs, one)) : [],
  );
