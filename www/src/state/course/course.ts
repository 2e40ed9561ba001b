/** The course: the main subjects of all topics in order, and how far the visitor has come in it. */
import type { Page } from '../context';
import { APPLICATION, type Subject, TOPICS, type Topic } from './topics';

export const COURSE: readonly Subject[] = TOPICS.flatMap(({ course }) => course);

const STORIES: readonly Subject[] = Object.values(APPLICATION);
/** The lesson about the paper's client. The stories about Redis clients follow it. */
const BEFORE_STORIES = 'exactly-once';

/** The subjects that Home lists, in the course or under More. */
const listedIn = ({ course, more }: Topic): Subject[] => [...course, ...more];

/** Finds a subject of Home. A story and a lesson may have the same id. */
export function findSubject(kind: Subject['kind'], id: string | undefined): Subject | undefined {
  return [...TOPICS.flatMap(listedIn), ...STORIES].find(
    (subject) => subject.kind === kind && subject.id === id,
  );
}

export const topicOf = (subject: Subject): Topic | undefined =>
  TOPICS.find((topic) => listedIn(topic).includes(subject));

export const countDone = ({ lessons }: Page, subjects: readonly Subject[]): number =>
  subjects.filter(({ id }) => lessons.isDone(id)).length;

/**
 * Returns the next subject of the course that isn't done. The search begins at `from`, or at its
 * chapter if it is under More, and goes on at the course's beginning. The stories "Your
 * application" lead to each other first.
 */
export function nextSubject({ lessons }: Page, from?: Subject): Subject | undefined {
  const chapter = from && topicOf(from)?.course;
  const first = from && chapter?.includes(from) ? from : chapter?.[0];
  const place = first ? COURSE.indexOf(first) : 0;
  const story = from ? STORIES.indexOf(from) : -1;
  const stories = story >= 0 || from?.id === BEFORE_STORIES ? STORIES.slice(story + 1) : [];
  const order = [...stories, ...COURSE.slice(place), ...COURSE.slice(0, place)];
  return order.find((subject) => subject !== from && !lessons.isDone(subject.id));
}
