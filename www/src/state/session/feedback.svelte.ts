/** What the playground tells the reader about the last command. */

export interface Problem {
  title: string;
  text: string;
}

export class Feedback {
  notice = $state('');
  /** The name of the branch that was just left, by an action in the past. */
  left: string | undefined = $state();
  problem: Problem | undefined = $state.raw();

  /** Clears the notice. A problem stays until the reader closes it. */
  clear(): void {
    this.notice = '';
    this.left = undefined;
  }
}
