/**
 * Names the open walkthrough, for a link or a saved run. The moment shown tells which of its steps
 * is current.
 *
 * - `own.4.5` and `actions.4.5` follow the scenario's actions with these numbers.
 * - `from.1500000.4` begins with the recovery at that time, and follows the fourth action too.
 * - `tour.2.5` follows the fifth action, as the answer to the tour's second question.
 * - `_2` after any of these is the step's position among those of its moment.
 * - `before.2` says that the story has stopped before its second step, as for its question.
 * - `none` says that the scenario's story is closed.
 * - `incident` stands for steps that can't be restored.
 * - `recovery.3.1` is the second stage of n3's latest recovery. Only release 0.6.0 writes it.
 */
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import { SUBJECTS } from '../tour/subjects';
import type { WalkthroughController } from './controller.svelte';
import type { Recovery } from './recovery.svelte';

const WITH_NUMBERS = /^(own|actions|tour|from|recovery|before)((?:\.\d+)+)(?:_(\d+))?$/;

export class WalkthroughPlace {
  constructor(
    private readonly session: Session,
    private readonly story: Story,
    private readonly walkthroughs: WalkthroughController,
    private readonly recovery: Recovery,
  ) {}

  /** The name. It is undefined if opening the run is enough. */
  get name(): string | undefined {
    const { shown } = this.session;
    const walkthrough = this.walkthroughs.current;
    if (walkthrough === undefined) return shown.hasStory ? 'none' : undefined;
    if (walkthrough.of === 'incident') return 'incident';
    if (walkthrough.of === 'story') {
      const { stoppedAt } = this.story;
      return stoppedAt === undefined ? undefined : `before.${stoppedAt + 1}`;
    }

    const { ids, areOwn, from, question } = walkthrough;
    let kind = areOwn ? 'own' : 'actions';
    if (from !== undefined) kind = `from.${from}`;
    else if (question) kind = `tour.${SUBJECTS.indexOf(question) + 1}`;
    const numbers = shown.actionNumbers(ids).sort((a, b) => a - b);
    const name = [kind, ...numbers].join('.');
    const position = this.story.drawn?.position;
    return position ? `${name}_${position}` : name;
  }

  /** The index of the current step, if the reader is in the middle of the scenario's story. */
  get storyStep(): number | undefined {
    return this.story.unfinishedAt;
  }

  /** The time of the step that is shown or approached, if any. */
  get time(): number | undefined {
    return this.story.drawn?.time ?? undefined;
  }

  /** Opens what a name stands for, in a run that was just opened. Returns whether that exists. */
  async open(name: string): Promise<boolean> {
    const { session, walkthroughs } = this;
    if (name === 'incident')
      session.feedback.notice = "The incident's steps are closed. Summary opens them again.";
    if (name === 'none' || name === 'incident') {
      walkthroughs.close();
      return true;
    }

    const [, kind, list, position = 0] = WITH_NUMBERS.exec(name) ?? [];
    if (list === undefined) return false;
    const numbers = list.slice(1).split('.').map(Number);
    if (kind === 'before') return this.story.stopAt((numbers[0] ?? 0) - 1);
    if (kind === 'recovery') return this.recovery.openAt(numbers[0] ?? 0, numbers[1] ?? 0);

    const from = kind === 'from' ? numbers.shift() : undefined;
    const question = kind === 'tour' ? SUBJECTS[(numbers.shift() ?? 0) - 1] : undefined;
    const areOwn = kind === 'own' || kind === 'tour';
    const ids = session.shown.actionIds(numbers);
    const isOpen = await walkthroughs.open({ of: 'actions', ids, areOwn, from, question });
    this.story.choose(Number(position));
    return isOpen;
  }
}
