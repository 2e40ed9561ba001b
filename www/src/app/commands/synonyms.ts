/**
 * What others call things, and Flotilla's words for them. Find anything and the manual's search use
 * this list.
 */
const SYNONYMS: readonly (readonly [RegExp, ...string[]])[] = [
  // The words of the Raft paper and of courses.
  [/\bappend ?entries( rpc)?/, 'an append'],
  [/\b(request ?vote( rpc)?|voted ?for|election restriction)/, 'rule for a vote'],
  [/\b(install ?snapshot( rpc)?|lastincluded\w*)/, 'sends its snapshot'],
  [/\b(next|match|commit)_?index/, '$1 index'],
  [/\bleadercommit/, 'commit index'],
  [/\blast ?applied/, 'apply'],
  [/\b(current ?term|epoch)/, 'term'],
  [/\b(persistent|hard) state/, 'persistence'],
  [/\bprevlog\w*/, 'log matching'],
  [/\bread ?index/, 'ask a majority'],
  [/\b(timeoutnow|leader(ship)? transfer|transfer leadership)/, 'hand over'],
  [/\b(log )?compaction/, 'drop the entries'],
  [/\b(snapshot )?reconcil\w*/, 'snapshot of another cluster'],
  [/\b(log )?(conflict|diverge|inconsisten|truncat)\w*( logs?| entries)?/, 'logs disagree'],
  [
    /\b(membership( changes?)?|configuration changes?|reconfiguration)/,
    'change of members',
    'adding a server',
  ],
  [/\b(split votes?|randomi[sz]ed( election)? timeouts?)/, 'timers and terms', 'random timeout'],
  [/\bsplit.brain/, 'partition'],
  [/\bno-?op\b/, 'empty entry'],
  [/\bquorums?/, 'majority'],
  [/\blineari[sz]ability/, 'linearizable'],
  [/\b(idempoten|dedup)\w*/, 'exactly once', 'arrives twice'],
  [/\bnon-?voting( member)?/, 'learner'],
  [/\bfig(?:ure|\.)? ?(\d)/, 'figure $1'],

  // The words of operators.
  [/\b(dies|died|fails|failure|goes down)\b/, 'crash'],
  [/\b(hung|stalled|frozen|stuck)\b/, 'hang'],
  [/\b(lagging|falls behind)\b/, 'lag'],
  [/\b(datacenter|region|zone|wan|geo)s?\b/, 'data center'],
  [/\b(ttl|expiration)\b/, 'expiry'],
  [/\b(wal|write-ahead log|durability)\b/, 'store'],
  [/\b(lru|lfu)\b/, 'eviction'],
  [/\bcorrupt\w*/, 'damage'],
  [/.*\b(flap|intermittent|unstable).*/, 'cut links', 'a server returns', 'slow down a link'],
  [/(cache )?(hit|miss) (ratio|rate)|cache (hit|miss)\w*/, 'hit rate', 'show charts'],
  [/(snapshot|compaction) (interval|frequency|threshold|count)/, 'between snapshots'],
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

  // The words of earlier releases.
  [/\bknown bug/, 'injected bug'],
  [/\bkeys and shapes\b/, 'shortcuts and legend'],
  [/\bthese logs\b/, 'custom logs'],
  [/\bhighest speed\b/, 'maximum speed'],
  [/\b(play on|resume run)\b/, 'play or pause'],
];

/** The words of a question that say nothing about its subject. */
export const FILLER =
  /^(an?|the|of|to|in|on|for|from|with|and|is|are|be|do|does|can|i|my|it|its|if|what|when|how|why|happens?|works?|gets?)$/;

/** The most wordings that are tried, because a search with many synonyms has many combinations. */
const MAX_WORDINGS = 12;

/** Returns a search as it was typed, and then in Flotilla's words. `text` is in lower case. */
export function wordingsOf(text: string): string[] {
  let wordings = [text];
  for (const [pattern, ...replacements] of SYNONYMS) {
    const reworded = wordings.flatMap((wording) =>
      replacements.map((synonym) => wording.replace(pattern, synonym)),
    );
    wordings = [...new Set([...wordings, ...reworded])].slice(0, MAX_WORDINGS);
  }
  return wordings;
}
