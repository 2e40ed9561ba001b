/**
 * The lesson on eviction. The leader learns how to evict; then a model service chooses the keys,
 * and gives bad advice.
 */
import type { NodeView, ServiceMode } from '../../engine/core';
import { act, all, happened, inFlight, MODEL, messageElement, PLAY, server } from './conditions';
import type { Condition, DemoStep, Lesson, Note, RunState } from './lesson';

const setMode = (mode: ServiceMode): DemoStep => act(() => ({ do: 'model_service', mode }));
const hasMode =
  (mode: ServiceMode): Condition =>
  (context) =>
    context.service?.mode === mode;

/** Modes whose answers make no sense. */
const NONSENSE = ['partial', 'not-a-number', 'out-of-range', 'repeats', 'invents'];

const countReads = (run: RunState): { hits: number; all: number } => {
  const hits = run.clients.reduce((sum, client) => sum + client.hits, 0);
  return { hits, all: hits + run.clients.reduce((sum, client) => sum + client.misses, 0) };
};
/** Returns the hit rate since the goal was set, or undefined before `minReads` reads. */
const hitRate = (
  minReads: number,
  context: { before: RunState } & RunState,
): number | undefined => {
  const now = countReads(context);
  const then = countReads(context.before);
  const reads = now.all - then.all;
  return reads >= minReads ? (now.hits - then.hits) / reads : undefined;
};

/**
 * Says how full the leader's cache is. Followers get no note: while time runs, the servers' details
 * are of different moments, and equal caches would seem to differ.
 */
function cacheNote({ id, role }: NodeView, { details }: RunState): Note | undefined {
  const cache = details.find((detail) => detail.id === id)?.cache;
  if (cache == null || role !== 'leader') return undefined;
  return { text: `${cache.keys} keys, ${Math.round((100 * cache.bytes) / cache.capacity)}% full` };
}

export const lesson: Lesson = {
  id: 'advisor',
  title: 'A cache that gets bad advice',
  opening: { scenario: 'lesson-learned', at: 1_500_000 },
  steps: [
    {
      title: 'The leader tries ten ways to evict',
      text: [
        'The cache is nearly full, so it must **evict** keys: drop them to make room. Its usual rule, **S3-FIFO**, first drops keys that were used only once.',
        'The leader tries ten variants on **shadow caches**, which hold no values. A **miss** is a read that finds no key. If a variant clearly misses less, its parameters go into the log.',
      ],
      source: 'Flotilla manual, Eviction',
      endsOn: ['new-parameters'],
      note: cacheNote,
      shadows: true,
      goals: [
        {
          says: 'Play until all three servers have new parameters',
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
        'This is a new run, in which a program of yours gives advice. This **model** gives each key a score, and the leader evicts those that are worth least. Click the model and watch.',
      ],
      source: 'Flotilla manual, Eviction',
      endsOn: ['model-answered'],
      note: cacheNote,
      goals: [
        {
          says: 'Click the model',
          when: (context) => context.selected !== undefined && 'model' in context.selected,
          show: [{ selectModel: true }],
          highlight: [MODEL],
        },
        { says: 'Play until the leader asks it', when: inFlight('question'), highlight: [PLAY] },
        {
          says: 'Play until the leader uses its answer',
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
        'Switch the model to "lies". It then advises evicting the keys that clients want most. Its answers look valid, so the leader follows them. The **hit rate** below the model is the share of reads that find their key.',
      ],
      source: 'Flotilla manual, Eviction',
      endsOn: ['removed'],
      goals: [
        {
          says: 'Switch the model to "lies"',
          when: hasMode('lies'),
          show: [setMode('lies')],
          highlight: [MODEL],
        },
        {
          says: 'Play until clients have read 300 more keys',
          when: (context) => hitRate(300, context) !== undefined,
          highlight: [PLAY],
        },
      ],
      hint: 'Watch the hit rate below the model while you play.',
      speed: 1,
    },
    {
      title: 'What the lies do',
      text: [
        'The model still lies, and the leader still follows its advice. Play, and watch the three caches and the hit rate.',
      ],
      source: 'Flotilla manual, Eviction',
      logs: true,
      endsOn: ['removed'],
      goals: [
        {
          says: 'Play until all three servers have evicted a key',
          when: all(...[1, 2, 3].map((id) => happened('removed', server(id)))),
          highlight: [PLAY],
        },
        {
          asks: 'What can a lying model do to this cluster?',
          choices: [
            {
              text: 'Make the servers keep different keys',
              right: (context) =>
                context.violations.some((violation) => violation.check === 'Replicas agree'),
              because: 'Evictions go through the log, and all servers have the same log.',
            },
            {
              text: 'Make a read return an old value',
              right: false,
              because:
                'An evicted key is gone on all servers. A read then finds no value, never an old one.',
            },
            {
              text: 'Make more reads miss their key',
              right: true,
              because:
                'The worst it can do is to evict the wrong key. Evictions go through the log, so all servers drop the same keys.',
            },
          ],
        },
      ],
      hint: 'Compare the three caches. Then look at the line below the model.',
      speed: 1 / 5,
    },
    {
      title: 'The model talks nonsense',
      text: [
        'Now pick an answer that can\'t be right, such as "not a number". The leader checks every answer, and falls back to its usual rule, S3-FIFO. After three bad answers, it stops asking for a while.',
      ],
      source: 'Flotilla manual, Eviction',
      endsOn: ['model-paused'],
      goals: [
        {
          says: 'Switch the model to an invalid answer',
          when: (context) => NONSENSE.includes(context.service?.mode ?? ''),
          show: [setMode('not-a-number')],
          highlight: [MODEL],
        },
        {
          says: 'Play until the leader rejects an answer',
          when: happened('model-of-no-use'),
          highlight: [PLAY],
        },
        {
          says: 'Play until the leader stops asking',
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
        "Make the leader give up on a model that doesn't answer. Then repair the model, and play until the leader uses it again.",
      ],
      source: 'Flotilla manual, Eviction',
      endsOn: ['model-back'],
      goals: [
        {
          says: 'Make the model silent or down, and play until the leader stops asking',
          when: (context) =>
            ['silent', 'down'].includes(context.service?.mode ?? '') &&
            happened('model-paused')(context),
          show: [setMode('down')],
          highlight: [MODEL],
        },
        {
          says: 'Repair the model, and play until the leader uses its answer',
          when: happened('model-back'),
          show: [setMode('works')],
          highlight: [MODEL],
        },
      ],
      hint: 'Switch the model to "down". When the leader stops asking, switch it to "works" and wait.',
      speed: 1 / 2,
    },
  ],
  close:
    'Bad advice costs hits, never correctness. All caches make the same changes in the same order, and a fixed rule takes over when the model fails.',
};
