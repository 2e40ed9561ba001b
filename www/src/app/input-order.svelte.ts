/**
 * Intercepts the clicks and keys that come while the playground is busy, and dispatches them again
 * when `InputQueue` gives them their turn. Components therefore need no ordering of their own.
 *
 * Two attributes make exceptions. A button with `data-interrupts` never waits. After a click on one
 * with `data-experiment`, the second click of a double-click is dropped.
 */
import { on } from 'svelte/events';
import type { Page } from '../state/context';
import { keyOf } from './commands/shortcuts';

const BUTTON = 'button, summary, [role="button"]';
const FIELD = 'input:not([data-timeline]), select, textarea';
/** The parts that handle their own input. The click or key that opened them has had its turn. */
const SELF_CONTAINED = '[role="dialog"], [role="alertdialog"], [role="menu"], [data-editor]';
/** Clicks on these never wait, because the browser's own response to them must not be deferred. */
const NATIVE = 'a, form, input, label, select, textarea';
/** The keys that can wait. Others, such as Tab and F5, belong to the browser. */
const ORDERED_KEY = /^(.|Enter|Escape|Backspace|Home|End|Arrow\w+|Page\w+)$/u;

/** Starts to intercept input. Call it while a component is created, because it creates effects. */
export function keepInputInOrder({ inputs, session, commands }: Page): void {
  /** The number of waiting keys. While there are any, it is unknown where the focus will be. */
  let waitingKeys = 0;
  let followsExperiment = false;

  function canWait(event: KeyboardEvent, target: Element): boolean {
    if (event.isComposing || !ORDERED_KEY.test(event.key)) return false;
    if (event.key === 'Escape' && session.playback.showsProgress) return false;
    if (hasControl(event) && !commands.all.some(({ key }) => key === keyOf(event))) return false;
    if (waitingKeys > 0) return true;

    const isTyping = target.matches(FIELD) && !hasControl(event) && event.key !== 'Escape';
    return !isTyping && !event.altKey && !target.closest(SELF_CONTAINED);
  }

  function onKey(event: KeyboardEvent, target: Element): void {
    if (!inputs.mustWait || !canWait(event, target)) return;
    swallow(event);
    // A key that is held down must not build a backlog that goes on after its release.
    if (event.repeat && waitingKeys > 0) return;

    waitingKeys += 1;
    inputs.run(() => {
      waitingKeys -= 1;
      replayKey(event);
    });
  }

  const repeatsExperiment = (event: MouseEvent): boolean => followsExperiment && event.detail === 2;

  /** Keeps the focus in place until the keys that were typed before the click have arrived. */
  function onMouseDown(event: MouseEvent, target: Element): void {
    if (repeatsExperiment(event)) swallow(event);
    else if (waitingKeys > 0) {
      event.preventDefault();
      inputs.run(() => {
        if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
        target.closest<HTMLElement>(FIELD)?.focus();
      });
    }
  }

  /** Queues a click on a disabled button, which has no click event but may be enabled by then. */
  function onPointerUp(event: PointerEvent, target: Element): void {
    if (!inputs.mustWait || event.button !== 0 || followsExperiment) return;
    if (target.closest('button:disabled'))
      inputs.run(clickOn(target, new MouseEvent('click', event)));
  }

  function onClick(event: MouseEvent, target: Element): void {
    const isRepeat = repeatsExperiment(event);
    followsExperiment = !isRepeat && target.closest('[data-experiment]') !== null;
    const isExempt = target.closest(`${NATIVE}, ${SELF_CONTAINED}, [data-interrupts]`) !== null;

    if (isRepeat) swallow(event);
    else if (inputs.mustWait && !isExempt) {
      swallow(event);
      inputs.run(clickOn(target, new MouseEvent(event.type, event)));
    }
  }

  function intercept<Type extends keyof WindowEventMap>(
    type: Type,
    handle: (event: WindowEventMap[Type], target: Element) => void,
  ): void {
    const listener = (event: WindowEventMap[Type]): void => {
      // The queue may have dropped its inputs.
      if (!inputs.mustWait) waitingKeys = 0;
      if (!inputs.isReplaying && event.target instanceof Element) handle(event, event.target);
    };
    $effect(() => on(window, type, listener, { capture: true }));
  }

  intercept('keydown', onKey);
  intercept('mousedown', onMouseDown);
  intercept('pointerup', onPointerUp);
  for (const type of ['click', 'dblclick', 'contextmenu'] as const) intercept(type, onClick);
}

function swallow(event: Event): void {
  event.preventDefault();
  event.stopPropagation();
}

/** Whether Ctrl or Command is held. Windows reports AltGr, which types a sign, as Ctrl and Alt. */
const hasControl = (event: KeyboardEvent): boolean =>
  (event.ctrlKey || event.metaKey) && !event.altKey;

const nameOf = (button: Element): string | undefined =>
  button.getAttribute('aria-label') ?? button.textContent?.trim();

/** Finds the button with this name, if there is exactly one. */
function buttonNamed(name: string | undefined): Element | undefined {
  const found = [...document.querySelectorAll(BUTTON)].filter((button) => nameOf(button) === name);
  return found.length === 1 ? found[0] : undefined;
}

/**
 * Returns a function that dispatches `event` on `target`. If that has been rendered anew by then,
 * the button of the same name gets the event.
 */
function clickOn(target: Element, event: MouseEvent): () => void {
  const button = target.closest(BUTTON);
  const name = button ? nameOf(button) : undefined;
  return () => {
    const receiver = [target, button].find((element) => element?.isConnected) ?? buttonNamed(name);
    if (!receiver?.closest(':disabled, [inert]')) receiver?.dispatchEvent(event);
  };
}

/** Dispatches a key at the focus, and performs the default action that a synthetic event lacks. */
function replayKey(event: KeyboardEvent): void {
  const target = document.activeElement ?? document.body;
  const isHandled = !target.dispatchEvent(new KeyboardEvent(event.type, event));
  if (isHandled || hasControl(event)) return;

  const { key } = event;
  if (target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement) {
    // Only `execCommand` edits as typing does, with input events and the field's undo history.
    if (key === 'Enter') target.form?.requestSubmit();
    else if (key === 'Backspace') document.execCommand('delete');
    else if ([...key].length === 1) document.execCommand('insertText', false, key);
  } else if (target instanceof HTMLElement && target.matches('a, button, summary')) {
    if (key === 'Enter' || key === ' ') target.click();
  }
}
