/** The fault that a person has chosen and not used yet: it waits for a click on its target. */
import type { MessageView, NodeView } from '../../engine/core';
import type { Session } from '../session/session.svelte';
import { type Fault, messageAction, type ServerFault, serverActions } from './faults';

export class FaultTool {
  fault: Fault | undefined = $state.raw();
  /** The id of the fault's chosen variant, or an empty string if it has no variants. */
  choice = $state('');
  /** The servers that were chosen for one side of a partition. */
  side: readonly number[] = $state.raw([]);
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /** Uses the fault on the selected server or message; without one, waits for a click. */
  pick(fault: Fault, choice = fault.choices?.[0]?.id ?? ''): void {
    const { selectedNode, message } = this.#session.shown;
    if (fault.on === 'server' && selectedNode) {
      void this.useOnServer(fault, selectedNode, choice);
    } else if (fault.on === 'message' && message) {
      void this.#session.actions.act(messageAction(fault, choice, message.view));
    } else if (this.fault?.id === fault.id) {
      this.cancel();
    } else {
      this.fault = fault;
      this.choice = choice;
      this.side = [];
    }
  }

  cancel = (): void => {
    this.fault = undefined;
  };

  /** Applies the chosen fault to a clicked server. Returns whether that has handled the click. */
  clickServer(node: NodeView): boolean {
    const { fault } = this;
    if (fault?.id === 'partition') {
      const without = this.side.filter((id) => id !== node.id);
      this.side = without.length < this.side.length ? without : [...without, node.id];
      return true;
    }
    if (fault?.on !== 'server') return false;
    void this.useOnServer(fault, node, this.choice);
    this.cancel();
    return true;
  }

  /** Applies the chosen fault to a clicked message. Returns whether that has handled the click. */
  clickMessage(message: MessageView): boolean {
    const { fault } = this;
    if (fault?.on !== 'message') return false;
    void this.#session.actions.act(messageAction(fault, this.choice, message));
    this.cancel();
    return true;
  }

  readonly canPartition = $derived.by(
    () => this.side.length > 0 && this.side.length < this.#session.shown.nodes.length,
  );

  async partition(): Promise<void> {
    const rest = this.#session.shown.nodes
      .map(({ id }) => id)
      .filter((id) => !this.side.includes(id));
    const groups = [[...this.side], rest];
    this.cancel();
    await this.#session.actions.act({ do: 'partition', groups });
  }

  async useOnServer(fault: ServerFault, node: NodeView, choice: string): Promise<void> {
    const session = this.#session;
    const actions = serverActions(fault, choice, session.shown.placeOf(node));
    if (typeof actions === 'string') {
      session.feedback.notice = actions;
      return;
    }
    // A foreign snapshot is chosen for the steps of its recovery.
    const method = fault.id === 'foreign' ? 'actAndExplain' : 'act';
    const succeeded = await session.actions[method](...actions);
    if (!succeeded) return;
    // Sum up the healing: each link has an action of its own, and the caption would tell only of
    // the last.
    if (actions.length > 1 && fault.id === 'isolate')
      session.feedback.notice = `n${node.id} is connected again.`;
  }
}
