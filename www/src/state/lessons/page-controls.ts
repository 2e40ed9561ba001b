/** Connects a lesson's guide with the run that the playground shows. */
import { Engine } from '../../engine/engine';
import { errorText } from '../../engine/error-text';
import type { Session } from '../session/session.svelte';
import type { Guide, GuideControls } from './guide';
import { openingOf } from './lesson';
import { type LessonRuns, scenarioText } from './lesson-runs';
import type { LessonState } from './lesson-state';

export function stopPlaying({ playback }: Session): void {
  if (playback.playing) playback.togglePlay();
}

export function pageControls(
  session: Session,
  state: LessonState,
  runs: LessonRuns,
): GuideControls {
  const { playback, feedback } = session;
  return {
    act: (action) => {
      stopPlaying(session);
      // Show me may act in the past. The branch that this leaves is not the learner's doing.
      void session.actions.act(action).then(() => {
        if (feedback.left !== undefined) feedback.clear();
      });
    },
    select: (selection) => session.select(selection),
    goTo: ({ time, step }) => void playback.seek(time, step),
    stepBack: () => void playback.stepBack(),
    stepForward: () => void playback.stepForward(),
    play: () => {
      if (!playback.playing && playback.target === undefined) playback.togglePlay();
    },
    toml: () => session.toml(),
    returnTo: (checkpoint) => {
      stopPlaying(session);
      void runs.show(state.progress.at, checkpoint, checkpoint.toml);
    },
    rebuild: () => rebuildOffscreen(session, state),
  };
}

/** Rebuilds the run in a core of its own, so that no click or key can disturb it. */
async function rebuildOffscreen(session: Session, state: LessonState): Promise<Guide | undefined> {
  const { lesson, progress } = state;
  stopPlaying(session);
  const engine = new Engine(() => undefined);
  try {
    const { rebuild } = await import('./rebuild');
    const toml = await scenarioText(openingOf(lesson, progress.at).scenario);
    return await rebuild(lesson, progress, toml, engine);
  } catch (error) {
    session.feedback.problem = { title: "Can't rebuild the run", text: errorText(error) };
    return undefined;
  } finally {
    engine.close();
  }
}
