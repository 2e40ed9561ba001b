/** The rule whose source is open, and the branch on which an injected bug skips it. */
import { untrack } from 'svelte';
import { withoutPadding } from '../../drawing/format';
import type { DecisionView, EventView, StageEntry } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
import type { Panel } from '../panel-state.svelte';
import { SWITCHING_BUG } from '../session/edit-history';
import type { Focus } from '../session/focus.svelte';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';

interface Shown {
  rule: string;
  /** The decision to mark. Undefined if the rule was opened by its name. */
  decision?: DecisionView;
  event?: EventView | undefined;
}

export class RuleSource {
  shown: Shown = $state.raw({ rule: 'vote' });
  /** Whether the run is on its way to the same moment with the injected bug. */
  isBranching = $state(false);
  /** The scenario file of the run in which the decision was made. */
  #toml = '';

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly focus: Focus,
  ) {
    // Another run may not have this decision. `toml` is not reactive, but changes with `scenario`.
    $effect(() => {
      const isOtherRun = session.shown.scenario !== undefined && session.shown.toml !== this.#toml;
      if (isOtherRun && this.shown.decision && !this.isBranching)
        untrack(() => {
          if (panel.has('source')) panel.drop('source');
        });
    });
  }

  open(shown: Shown): void {
    this.#show(shown);
    this.panel.open('source');
  }

  #show(shown: Shown): void {
    this.#toml = this.session.shown.toml;
    this.shown = shown;
  }

  /** Runs again with the injected bug, on a branch, and shows where it ignores the rule. */
  async skip(): Promise<void> {
    const { decision, event } = this.shown;
    if (!decision?.bug || !event || this.isBranching) return;

    const { playback, branches, edits, feedback, shown } = this.session;
    const { opened } = shown;
    this.isBranching = true;
    try {
      const entry = await this.#committedBy(event);
      if (opened !== shown.opened) return;

      const { bug } = decision;
      const left = await edits.record(SWITCHING_BUG, async () => {
        // Both at once, so that nothing is asked of the run before it has come this far again.
        const [name] = await Promise.all([
          playback.execute('branchWithBug', bug),
          playback.seek(event.time),
        ]);
        return name;
      });
      if (left === undefined || opened !== shown.opened) return;

      if (!(await this.#showIgnored(decision.bug, entry))) {
        const remark = entry
          ? `The injected bug is on from the start, so this run differs. No leader has applied "${withoutPadding(entry.text)}" too early by now.`
          : 'The injected bug is on, but it has skipped no rule in the latest steps.';
        this.panel.drop('why');
        this.#show({ rule: decision.rule, decision: { ...decision, numbers: '', remark } });
      }
      await branches.refresh();
      feedback.left = left;
      feedback.notice = 'The injected bug is on in this branch.';
    } finally {
      this.isBranching = false;
    }
  }

  /** Goes to a leader's commit, and returns its entry. Other events have none. */
  async #committedBy(event: EventView): Promise<StageEntry | undefined> {
    if (!hasKind(event, 'committed')) return undefined;
    const { queue, playback, shown } = this.session;
    await playback.seek(event.time, event.step);
    const why = await queue.ask('why', event.id, 0);
    const commit = why === REPLACED ? undefined : why?.commit;
    return shown.stage?.entries.findLast(({ index }) => index === commit?.index);
  }

  /** Shows where the bug ignored the rule, lately or for this entry. Returns false if nowhere. */
  async #showIgnored(bug: string, entry: StageEntry | undefined): Promise<boolean> {
    const { queue, playback } = this.session;
    const event = entry
      ? await queue.ask('appliedEarly', entry.index, entry.text)
      : await queue.ask('lastIgnored', bug);
    if (event === REPLACED || event === undefined) return false;
    const decision = await queue.ask('decision', event.id);
    if (decision === REPLACED || decision === undefined) return false;
    await playback.seek(event.time, event.step);
    this.focus.why(event.id);
    this.#show({ rule: decision.rule, decision, event });
    return true;
  }
}
