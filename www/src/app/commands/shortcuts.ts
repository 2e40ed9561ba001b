/** Keyboard shortcuts: finds and runs the command for a key press. */
import type { Page } from '../../state/context';
import { latinKey } from '../../ui/keyboard';

const NAMES: Readonly<Record<string, string>> = {
  ' ': 'Space',
  ArrowLeft: '←',
  ArrowRight: '→',
  '-': '−',
  '=': '+',
};

const UNDO = 'Ctrl Z';
const REDO = 'Ctrl Shift Z';

/** Returns what was pressed, as the table of commands writes it: `Shift G`, `Ctrl K`. */
export function keyOf(event: KeyboardEvent): string {
  const latin = latinKey(event);
  // Windows has a second shortcut for Redo. On macOS, Cmd Y belongs to the browser.
  if (event.ctrlKey && !event.shiftKey && latin.toUpperCase() === 'Y') return REDO;
  const key = NAMES[latin] ?? (latin.length === 1 ? latin.toUpperCase() : latin);
  const control = event.ctrlKey || event.metaKey ? 'Ctrl ' : '';
  // Shift is ignored for signs such as ?, because only some keyboards need it for them.
  const shifts = event.shiftKey && (key.length > 1 || /[A-Z←→]/.test(key));
  return `${control}${shifts ? 'Shift ' : ''}${key}`;
}

/**
 * The field that was typed into last, unless Enter has followed. It has typing to undo even when it
 * is empty, unlike a command line that has sent its command.
 */
let editedField: EventTarget | null = null;

export function onInput(event: Event): void {
  editedField = event.target;
}

export function onKey(event: KeyboardEvent, page: Page): void {
  if (event.key === 'Enter') editedField = null;
  if (event.defaultPrevented || event.altKey || event.isComposing) return;
  const target = event.target instanceof Element ? event.target : undefined;

  if (event.key === 'Escape') {
    page.escape();
    // Take the focus out of the closed panel at once, so that the next key is a shortcut again.
    const isInClosedPanel = page.panel.shown === undefined && target?.closest('[data-panel]');
    if (isInClosedPanel && target instanceof HTMLElement) target.blur();
    return;
  }

  const control = event.ctrlKey || event.metaKey;
  if (target?.closest('[role="dialog"], [role="menu"]')) return;
  if (page.presenting.isOn && !control && (event.key === 'PageDown' || event.key === 'PageUp')) {
    event.preventDefault();
    page.steps.turn(event.key === 'PageDown');
    return;
  }

  // In a field with text, or one that was just emptied, Undo and Redo are about the typing.
  const field = target?.closest<HTMLInputElement>('input:read-write, textarea');
  const hasTyping = field && (field.value !== '' || field === editedField);
  if (hasTyping && [UNDO, REDO].includes(keyOf(event))) return;

  if (!control) {
    // Find anything may still be loading, so keep what is typed for it.
    if (page.finding) {
      if (event.key.length === 1) page.typed += event.key;
      else if (event.key === 'Enter') page.typed += '\n';
      return;
    }
    if (target?.closest('input:not([data-timeline]), select, textarea, [data-editor]')) return;
    // Home hides the run, so only the key for help works there: the others would change the run
    // unseen.
    if (page.panel.shown === 'home' && keyOf(event) !== '?') return;
    // A focused control keeps the keys that work it; all others are the playground's.
    const pressable = target?.closest('button, a, summary, [role="button"], [role="tab"]');
    if (pressable && (event.key === ' ' || event.key === 'Enter')) return;
    if (target?.closest('[data-arrows]') && event.key.startsWith('Arrow')) return;
    if (!page.letterKeys && /^[a-z]$/i.test(latinKey(event))) return;
  }

  const act = action(event, page);
  if (act === undefined) return;
  event.preventDefault();
  act();
}

function action(event: KeyboardEvent, page: Page): (() => unknown) | undefined {
  const digit = Number(/^(?:Digit|Numpad)([1-9])$/.exec(event.code)?.[1] ?? 0);
  const pressed = keyOf(event);
  // Some keyboards have signs on the keys of the digits: a Russian one has ? on Shift 7.
  const isDigit = digit > 0 && !event.ctrlKey && !event.metaKey && pressed !== '?';
  const chosen = isDigit ? digitAction(digit, event.shiftKey, page) : undefined;
  if (chosen) return chosen;

  const found = page.commands.all.find((command) => command.key === pressed);
  if (found === undefined || !page.commands.hasKey(found.id)) return undefined;
  const focused = found.id === 'why' ? focusedEvent(event) : undefined;
  return () => (focused === undefined ? found.run(page) : page.why(focused));
}

/** Returns the action of a digit key: 1 to 9 select a server, or with Shift a client. */
function digitAction(id: number, isClient: boolean, page: Page): (() => void) | undefined {
  const { session } = page;
  if (isClient) {
    return session.shown.clients.some((candidate) => candidate.id === id)
      ? () => session.select({ client: id })
      : undefined;
  }
  const node = session.shown.nodes.find((candidate) => candidate.id === id);
  return node && (() => page.clickServer(node));
}

/** Returns the event whose row has the focus. */
function focusedEvent(event: KeyboardEvent): number | undefined {
  const target = event.target instanceof Element ? event.target : undefined;
  const id = target?.closest('[data-event]')?.getAttribute('data-event');
  return id ? Number(id) : undefined;
}
