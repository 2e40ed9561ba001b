/** The actions that an exercise can allow, in the playground's words. */

/** The playground's words for the actions that a scenario file names differently. */
const WORDS: Readonly<Record<string, string>> = {
  put: 'send SET',
  get: 'send GET',
  delete: 'send DEL',
  increment: 'send INCR',
  mend: 'heal a link',
  cut: 'cut a link',
  heal: 'heal the network',
  drop: 'drop a message',
  delay: 'delay a message',
  duplicate: 'duplicate a message',
  deliver: 'deliver a message now',
  redis: 'send a Redis command',
  send: 'send a Redis command',
  connect: 'connect to a server',
  close: 'close a connection',
  run_application: 'run an application',
  slow_server: 'slow down a server',
  slow_disk: 'slow down a disk',
  hang_disk: 'make a disk hang',
  hang_disk_part: 'make a part of a disk hang',
  limit_messages: 'limit the size of messages',
  resume_disk: 'resume a disk',
  throttle: 'throttle a server',
  set_link: 'change a link',
  set_connection: 'change the connection between sites',
  set_site: 'change a site',
  add_server: 'add or replace a server',
  transfer_leadership: 'hand over leadership',
  change_membership: 'change the members',
  compare_and_swap: 'compare and set',
  touch: 'set an expiry',
  time_out: 'make a server time out',
};

export const verbList = (verbs: readonly string[]): string =>
  [...new Set(verbs.map((verb) => WORDS[verb] ?? verb.replaceAll('_', ' ')))].join(', ');

/**
 * The groups in which a teacher allows actions. Each has an action together with those that undo
 * it.
 */
export const VERB_GROUPS: readonly { name: string; verbs: readonly string[] }[] = [
  { name: 'Crash and restart servers', verbs: ['crash', 'kill', 'shut_down', 'restart'] },
  { name: 'Pause and slow down servers', verbs: ['pause', 'resume', 'slow_server', 'slow_disk'] },
  { name: 'Cut and heal links', verbs: ['isolate', 'partition', 'cut', 'mend', 'heal'] },
  { name: 'Drop, delay and duplicate messages', verbs: ['drop', 'delay', 'duplicate', 'deliver'] },
  { name: 'Send requests', verbs: ['put', 'get', 'delete', 'increment', 'redis'] },
  { name: 'Choose who times out', verbs: ['time_out', 'hold_timers', 'release_timers'] },
  { name: 'Change the leader and members', verbs: ['transfer_leadership', 'change_membership'] },
];
