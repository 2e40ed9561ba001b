/** Which walkthrough is open after each input. These tests need no browser. */
import { expect, test } from '@playwright/test';
import {
  type Acted,
  type ActionWalkthrough,
  type Input,
  type Outcome,
  STORY,
  transition,
  type Walkthrough,
  type WalkthroughState,
} from '../src/state/walkthrough/transition';

const own = (ids: number[], before?: Walkthrough): ActionWalkthrough => ({
  of: 'actions',
  ids,
  areOwn: true,
  before,
});
const RECOVERY: ActionWalkthrough = { of: 'actions', ids: [], areOwn: false, from: 5 };
const INCIDENT: Walkthrough = { of: 'incident', title: 'An outage', steps: [] };

const acted = (changes: Partial<Acted> = {}): Acted => ({
  is: 'acted',
  ids: [9],
  opens: 'paused',
  isPromised: false,
  isPlaying: false,
  isUnfinished: false,
  ...changes,
});
const open = (walkthrough: Walkthrough) => ({ walkthrough });
const pausesFor = (walkthrough: Walkthrough) => ({ walkthrough, pauses: true });
const OFFERED = { offered: [9] };
const LESSON = { task: 'lesson' } as const;
const EXERCISE = { task: 'exercise' } as const;
const AT_RECOVERY: Input = { is: 'reachedRecovery', time: 5 };

/**
 * The state before, the input, and the outcome. What they leave out is as in free play without
 * steps.
 */
const TABLE: Record<string, [Partial<WalkthroughState>, Input, Partial<Outcome>]> = {
  'a run opens its story': [
    open(own([1])),
    { is: 'opened', task: 'free', hasStory: true },
    open(STORY),
  ],
  'another run closes the steps': [
    open(STORY),
    { is: 'opened', task: 'free', hasStory: false },
    {},
  ],
  'an exercise tells no story': [{}, { is: 'opened', ...EXERCISE, hasStory: true }, EXERCISE],
  'a lesson closes the story': [open(STORY), { is: 'taskChanged', ...LESSON }, LESSON],
  'leaving a lesson for a story keeps that': [
    { ...LESSON, ...open(STORY) },
    { is: 'taskChanged', task: 'free' },
    open(STORY),
  ],

  'an action in a paused run opens its steps': [{}, acted(), pausesFor(own([9]))],
  'the first action pauses a run': [
    {},
    acted({ opens: 'always', isPlaying: true }),
    pausesFor(own([9])),
  ],
  'a later one only offers its steps': [open(own([1])), acted({ isPlaying: true }), OFFERED],
  'steps that are turned off are offered': [
    open(STORY),
    acted({ opens: 'continued' }),
    { ...open(STORY), ...OFFERED },
  ],
  'but open ones go on': [
    open(own([1])),
    acted({ opens: 'continued' }),
    pausesFor(own([9], own([1]))),
  ],
  'a command that is answered at once opens nothing': [{}, acted({ opens: 'continued' }), OFFERED],
  'an action joins unfinished steps': [
    open(own([1])),
    acted({ isUnfinished: true }),
    pausesFor(own([1, 9])),
  ],
  'and those of a recovery': [
    open(RECOVERY),
    acted({ isUnfinished: true }),
    pausesFor({ ...RECOVERY, ids: [9] }),
  ],
  'an action continues from a story': [
    open(STORY),
    acted({ isUnfinished: true }),
    pausesFor(own([9], STORY)),
  ],
  'a lesson neither opens nor offers steps': [LESSON, acted({ opens: 'always' }), LESSON],
  'unless a button has promised them': [
    LESSON,
    acted({ isPromised: true }),
    { ...LESSON, ...pausesFor(own([9])) },
  ],
  'an exercise never does': [EXERCISE, acted({ isPromised: true }), EXERCISE],

  'undo keeps the steps of earlier actions': [
    open(own([1, 9])),
    { is: 'actionsChanged', ids: [1] },
    open(own([1])),
  ],
  'undo returns to the story': [
    open(own([9], own([8], STORY))),
    { is: 'actionsChanged', ids: [1] },
    open(STORY),
  ],
  'undo of the only action closes its steps': [
    open(own([9])),
    { is: 'actionsChanged', ids: [] },
    {},
  ],
  'a recovery outlasts undo': [
    open({ ...RECOVERY, ids: [9] }),
    { is: 'actionsChanged', ids: [] },
    open(RECOVERY),
  ],
  'an incident does not': [open(INCIDENT), { is: 'actionsChanged', ids: [] }, {}],
  'another seed leaves only the story': [
    { ...open(own([9], STORY)), ...OFFERED },
    { is: 'outdated' },
    open(STORY),
  ],

  'playing past the last step closes them': [open(own([9], STORY)), { is: 'playedPast' }, {}],
  'but no incident': [open(INCIDENT), { is: 'playedPast' }, open(INCIDENT)],
  'a recovery pauses the run': [{}, AT_RECOVERY, pausesFor(RECOVERY)],
  'but not within steps, which have it already': [open(own([9])), AT_RECOVERY, open(own([9]))],
  'nor in a story': [open(STORY), AT_RECOVERY, open(STORY)],
  'nor in a lesson': [LESSON, AT_RECOVERY, LESSON],
  'nor in an exercise': [EXERCISE, AT_RECOVERY, EXERCISE],
  'asking for offered steps opens them over the story': [
    { ...open(STORY), ...OFFERED },
    { is: 'requested', walkthrough: own([9]) },
    pausesFor(own([9], STORY)),
  ],
  'closing keeps the offer': [{ ...open(STORY), ...OFFERED }, { is: 'closed' }, OFFERED],
};

test('each input leads to the right walkthrough', () => {
  const free: WalkthroughState = { task: 'free', walkthrough: undefined, offered: [] };
  for (const [name, [before, input, after]] of Object.entries(TABLE))
    expect
      .soft(transition({ ...free, ...before }, input), name)
      .toEqual({ ...free, pauses: false, ...after });
});
