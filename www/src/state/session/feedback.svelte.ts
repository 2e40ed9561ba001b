/** What the playground tells the reader about the last command. */

export interface Problem {
  title: string;
  text: string;
}

export class Feedback {
  #notice = $state('');
  /**
   * The notice about a run that another release has made. Commands don't clear it, because a story,
   * a lesson or a link's steps still move the run after it has opened.
   */
  originNotice = $state('');
  /** The name of the branch that was just left, by an action in the past. */
  left: string | undefined = $state();
  problem: Problem | undefined = $state.raw();

  get notice(): string {
    return this.#notice || this.originNotice;
  }

  set notice(text: string) {
    this.#notice = text;
  }

  /** Appends a sentence to the notice. */
  add(sentence: string): void {
    this.#notice = `${this.#notice} ${sentence}`.trim();
  }

  /** Removes the notice that is shown. */
  dismiss(): void {
    if (this.#notice === '') this.originNotice = '';
    this.clear();
  }

  /** Clears the notice. A problem stays until the reader closes it. */
  clear(): void {
    this.notice = '';
    this.left = undefined;
  }
}
