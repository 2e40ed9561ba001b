/** What a command and a result of Find anything consist of. `app` has the table of all commands. */

import type { ActionView } from '../../engine/core';
import type { Icon } from '../../ui/icon';
import type { Page } from '../context';
import type { Actions } from '../session/actions.svelte';

export interface Command {
  id: string;
  name: string;
  icon: Icon;
  tip?: string | undefined;
  /** The shortcut, as `keyOf` writes it: `Shift G`. */
  key?: string;
  /** More words for Find anything. */
  keywords?: string;
  /** Its name in menus and in Find anything, if that depends on the run. */
  nameNow?: (page: Page) => string | undefined;
  run: (page: Page) => unknown;
  isDisabled?: (page: Page) => boolean;
}

export interface CommandTable {
  readonly all: readonly Command[];
  get(id: string): Command;
  /** Tells whether a command can work in this run. Menus and Find anything leave out the others. */
  isOffered(id: string): boolean;
  /**
   * Tells whether a command's shortcut is active. In a recording all are, so that they can say what
   * to do instead.
   */
  hasKey(id: string): boolean;
}

export interface Searchable {
  name: string;
  /** The searches for which this result comes first. */
  terms?: readonly string[];
  /** More words that find it. */
  keywords?: string;
  /**
   * What it stands for, such as one fault on each server. Together they take one row of the
   * results: see `ranked`.
   */
  choices?: readonly this[] | undefined;
}

export interface SearchResult extends Searchable {
  icon: Icon;
  key?: string | undefined;
  /** A description beside the name, in a softer color. */
  about?: string;
  /** What choosing it does. Without this, Find anything asks for one of its `choices`. */
  run?: (() => unknown) | undefined;
}

export const CLUSTER_SIZES = [3, 5, 7] as const;

/** Names what `Actions.undoOrRemove` does to an action, such as `Undo: n1 crashed`. */
export const removalName = (actions: Actions, { id, label }: ActionView): string =>
  `${actions.isOfLastEdit(id) ? 'Undo' : 'Remove'}: ${label}`;
