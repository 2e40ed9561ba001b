/** Describes and opens a subject, whether it is a scenario, a lesson or an exercise. */
import type { Page } from '../context';
import { EXERCISES } from '../exercises/catalogue';
import { lessonEntry } from '../lessons/catalogue';
import { nextSubject } from './course';
import type { Subject } from './topics';

interface Description {
  readonly name: string;
  readonly about: string;
}

export interface NamedSubject extends Subject, Description {}

function descriptionOf({ scenarios }: Page, { kind, id }: Subject): Description | undefined {
  if (kind === 'lesson') return lessonEntry(id);
  if (kind === 'scenario') return scenarios.builtIn.find((scenario) => scenario.id === id);
  const exercise = EXERCISES.find((entry) => entry.id === id);
  return exercise && { name: exercise.title, about: exercise.about };
}

/** Adds names and descriptions. Scenarios are left out until the core has listed them. */
export function withNames(page: Page, subjects: readonly Subject[]): NamedSubject[] {
  return subjects.flatMap((subject) => {
    const found = descriptionOf(page, subject);
    return found ? { ...subject, name: found.name, about: found.about } : [];
  });
}

/** Returns the subject that `nextSubject` finds, with its name. */
export function nextNamedSubject(page: Page, from?: Subject): NamedSubject | undefined {
  const next = nextSubject(page, from);
  return next && withNames(page, [next])[0];
}

/** Opens a subject. A story or a lesson goes on where it was left. */
export async function openSubject(page: Page, { kind, id }: Subject): Promise<void> {
  const { lessons, panel } = page;
  if (kind === 'scenario') await page.storyProgress.resume(id, page.openScenario(id));
  else if (kind === 'exercise') await page.scenarios.openExercise(id);
  else if (lessons.lesson?.id === id && !lessons.progress?.over) panel.close();
  else await lessons.begin(id);
}
