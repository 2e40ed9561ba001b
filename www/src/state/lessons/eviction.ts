/**
 * The lesson on eviction. The leader learns how to evict; then a model service chooses the keys,
 * and gives bad advice.
 */
import type { NodeView, ServiceMode } from '../../engine/core';
import {
  act,
  all,
  any,
  firstOf,
  happened,
  inFlight,
  MODEL,
  messageElement,
  PLAY,
  server,
} from './conditions';
import type { Condition, DemoStep, Fact, Lesson, Note, RunState } from './lesson';
import { toSwitchModel } from './moves';

const setMode = (mode: ServiceMode): DemoStep => act(() => ({ do: 'model_service', mode }));
const hasMode =
  (mode: ServiceMode): Condition =>
  (context) =>
    context.service?.mode === mode;

const isMute = any(hasMode('silent'), hasMode('down'));

/** Modes whose answers make no sense. */
const NONSENSE = ['partial', 'not-a-number', 'out-of-range', 'repeats', 'invents'] as const;

/** Holds if the leader has stopped asking since the learner has switched the model. */
const pausedAfterSwitch: Condition = (context) => {
  const switched = context.added.find(({ action }) => action?.do === 'model_service');
  const since = context.since.filter(({ time }) => switched && time > switched.time);
  return happened('model-paused')({ ...context, since });
};

const countReads = (run: RunState): { hits: number; all: number } => {
  const hits = run.clients.reduce((sum, client) => sum + client.hits, 0);
  return { hits, all: hits + run.clients.reduce((sum, client) => sum + client.misses, 0) };
};
/** Holds if 300 reads since the goal was set have found their keys less often than those before. */
const hitRateFell: Condition = (context) => {
  const now = countReads(context);
  const then = countReads(context.before);
  const reads = now.all - then.all;
  return reads >= 300 && (now.hits - then.hits) / reads < then.hits / then.all;
};

/**
 * Says how full the leader's cache is. Followers get no note: while time runs, the servers' details
 * are of different moments, and equal caches would seem to differ.
 */
function cacheNote({ id, role }: NodeView, { details }: RunState): Note | undefined {
  const cache = details.find((detail) => detail.id === id)?.cache;
  if (cache == null || role !== 'leader') return undefined;
  return { text: `cache ${Math.round((100 * cache.bytes) / cache.capacity)}% full` };
}

/** Compares the misses of the usual rule with those of the best variant that the leader tries. */
function misses({ stage }: RunState): Fact[] {
  const [usual, ...variants] = stage?.shadows ?? [];
  if (usual === undefined) return [];
  const best = Math.min(...variants.map(({ missPercent }) => missPercent));
  return [
    ['Usual rule', `${usual.missPercent}% misses`],
    [`Best of ${variants.length} variants`, `${best}% misses`],
  ];
}

export const lesson: Lesson = {
  id: 'advisor',
  title: 'A cache that gets bad advice',
  opening: { scenario: 'lesson-learned', at: 1_500_000 },
  messages: ['question', 'advice'],
  steps: [
    {
      title: 'A full cache must drop keys',
      text: [
        'The cache is nearly full, so it must **evict** keys: drop them to make room. A read that finds no key is a **miss**, and its client then writes the key again.',
        'The usual rule first evicts keys that were used only once. The leader also tries out other versions of this rule, called **variants**. It only counts how many misses each would have had.',
      ],
      source: 'Flotilla manual, Eviction',
      logs: true,
      note: cacheNote,
      facts: misses,
      goals: [
        {
          says: 'Play until all servers switch to a better variant',
          result:
            'One variant has clearly missed less. The leader has put it into the log, as a narrow entry, so that all caches switch at the same entry, and keep the same keys.',
          when: all(...[1, 2, 3].map((id) => happened('new-parameters', server(id)))),
          highlight: [PLAY],
        },
      ],
      hint: 'Values differ much in size here, and one large value takes the room of many small ones.',
      speed: 1,
    },
    {
      title: 'A model can choose the keys',
      open: { scenario: 'lesson-model', at: 3_000_000 },
      text: [
        'This is a new run, with a **model**: a program of yours that tells the leader which keys are worth least. The **hit rate** below it is the share of reads that find their key.',
      ],
      source: 'Flotilla manual, Eviction',
      logs: true,
      note: cacheNote,
      goals: [
        {
          says: 'Click the model',
          when: (context) => context.selected !== undefined && 'model' in context.selected,
          show: [{ selectModel: true }],
          highlight: [MODEL],
        },
        {
          says: 'Play until the leader asks it',
          result:
            'The cache is almost full, so the leader sends the model some keys to choose from.',
          when: inFlight('question'),
          highlight: [PLAY],
        },
        {
          says: 'Play until the leader uses its answer',
          result:
            "The leader has added the model's choice to its log, as an entry that evicts. So every server will drop the same keys.",
          when: happened('model-answered'),
          highlight: [messageElement('advice'), PLAY],
        },
      ],
      hint: 'The model stands beside the servers.',
      speed: 1 / 10,
    },
    {
      title: 'The model lies',
      text: [
        'Click the model, and switch it to "lies". It then advises evicting the keys that clients want most. Watch the hit rate.',
      ],
      source: 'Flotilla manual, Eviction',
      goals: [
        {
          says: 'Switch the model to "lies"',
          result: 'Its answers still look valid, so the leader will follow them.',
          when: hasMode('lies'),
          allows: [toSwitchModel('lies')],
          show: [setMode('lies')],
          highlight: [MODEL],
        },
        {
          says: 'Play until clients have read 300 more keys',
          result: 'The hit rate has fallen, because the wanted keys are evicted first.',
          when: all(hasMode('lies'), hitRateFell),
          highlight: [PLAY],
        },
      ],
      hint: 'Watch the hit rate below the model while you play.',
      speed: 1,
    },
    {
      title: 'What the lies do',
      text: [
        'The model still lies, and the leader still follows its advice. Can that do more harm than misses?',
      ],
      source: 'Flotilla manual, Eviction',
      logs: true,
      goals: [
        {
          says: 'Play until all three servers have evicted the next key',
          result:
            'All three servers have applied the same entry, and have evicted a key that clients want.',
          when: all(...[1, 2, 3].map((id) => happened('removed', server(id)))),
          highlight: [PLAY],
        },
        {
          asks: 'Suppose that a client reads an evicted key. What does it get?',
          choices: [
            {
              text: 'An error, because the model lied',
              right: false,
              because: 'No server can tell a lie from good advice.',
            },
            {
              text: 'An older value of the key',
              right: false,
              because: 'A cache keeps no older values. An evicted key is gone on all servers.',
            },
            {
              text: 'No value',
              right: true,
              because: 'The model only chooses keys. It can cause misses, but no wrong value.',
            },
          ],
        },
      ],
      hint: 'Press Play, and compare the three caches.',
      speed: 1 / 5,
    },
    {
      title: 'The model talks nonsense',
      text: [
        'The model gives each key a score. Now click it, and pick an answer that can\'t be right, such as "not a number".',
      ],
      source: 'Flotilla manual, Eviction',
      goals: [
        {
          says: 'Switch the model to an invalid answer',
          result: "The model's next answer will be invalid.",
          when: any(...NONSENSE.map(hasMode)),
          allows: [toSwitchModel(...NONSENSE)],
          show: [setMode('not-a-number')],
          highlight: [MODEL],
        },
        {
          says: 'Play until the leader rejects an answer',
          result:
            'The leader checks every answer. It has just thrown an invalid one away, and will evict by its usual rule.',
          when: happened('model-of-no-use'),
          highlight: [PLAY],
        },
        {
          says: 'Play until the leader stops asking',
          result:
            'After three bad answers, the leader leaves the model alone for a second. The clients get their answers all the while.',
          when: happened('model-paused'),
          highlight: [PLAY],
        },
      ],
      hint: '"Not a number", "out of range", "partial", "repeats" and "invents" all work.',
      speed: 1 / 5,
    },
    {
      title: 'Challenge: off and on again',
      text: [
        'After its pause, the leader will ask again. Make it give up once more, on a model that does not answer. Then repair the model, and play until the leader uses it again.',
      ],
      source: 'Flotilla manual, Eviction',
      goals: [
        {
          says: 'Make the model silent or down, and play until the leader stops asking',
          result:
            'The model has not answered, so the leader stops asking again, and evicts by its usual rule.',
          when: all(isMute, pausedAfterSwitch),
          allows: [toSwitchModel('silent', 'down')],
          show: [setMode('down')],
          highlight: [firstOf([[isMute, PLAY]], MODEL)],
        },
        {
          says: 'Repair the model, and play until the leader uses its answer',
          result: 'After its pause, the leader has asked again, and has got a valid answer.',
          when: all(hasMode('works'), happened('model-back')),
          allows: [toSwitchModel('works')],
          show: [setMode('works')],
          highlight: [firstOf([[hasMode('works'), PLAY]], MODEL)],
        },
      ],
      hint: 'Switch the model to "down". When the leader stops asking, switch it to "works" and wait.',
      speed: 1 / 2,
    },
  ],
  close:
    'Bad advice costs hits, never correctness. All caches make the same changes in the same order, and the usual rule takes over when the model fails.',
};
