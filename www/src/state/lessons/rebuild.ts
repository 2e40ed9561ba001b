/** Rebuilds a lesson's run: from its last opening, "Show me" meets each goal before a given one. */
import { Guide } from './guide';
import { type Lesson, openerOf, openingOf, speedOf } from './lesson';
import { LessonState, type Progress } from './lesson-state';
import { type Core, OffscreenRun } from './offscreen-run';

/**
 * Returns a guide whose checkpoint is that of the current goal of `progress`. `toml` is the text of
 * the last opening's scenario.
 * @throws Error if a goal's moves miss it.
 */
export async function rebuild(
  lesson: Lesson,
  { at, met }: Progress,
  toml: string,
  core: Core,
): Promise<Guide> {
  // This lesson has only the goals to replay, so that it ends where the current goal begins.
  const opener = openerOf(lesson, at);
  const steps = lesson.steps.slice(0, at + 1).map((step, index) => ({
    ...step,
    goals: index < opener ? [] : step.goals.slice(0, met[index]),
  }));
  const state = new LessonState({ ...lesson, steps });
  const run = new OffscreenRun(core);
  const guide = new Guide(state, {
    ...run.controls,
    toml: () => run.toml,
    // Nothing but the demos changes this run, so it is always at the checkpoint.
    returnTo: () => undefined,
    rebuild: () => Promise.resolve(undefined),
  });

  run.open(toml, openingOf(lesson, at).at);
  guide.openStep(opener);
  for (;;) {
    if (guide.update(await run.next(speedOf(state.step)))) run.playing = false;
    const { missed } = guide.advice;
    if (missed !== undefined) throw new Error(`${state.step.title}: ${missed}`);

    if (state.stepDone && state.progress.at === at) return guide;
    if (state.stepDone) guide.openStep(state.progress.at + 1);
    else if (state.reveal(run.state)) guide.onAnswered();
    else if (!guide.isShowing) guide.show();
  }
}
