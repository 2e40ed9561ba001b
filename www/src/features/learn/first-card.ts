/**
 * The first card, which is part of `index.html`, so that a visitor can read it while the rest
 * loads. This file loads early, and remembers a click until `FirstCard.svelte` can act on it.
 */
import './first-card.css';

const element = document.getElementById('first-card');
if (element === null) throw new Error('index.html has no element #first-card');
export const firstCard: HTMLElement = element;

let listener: (() => void) | undefined;

const chosenControl = (): HTMLElement | null => firstCard.querySelector('.chosen');

/** Returns the `data-choice` of the button or link that was clicked last, and forgets it. */
export function takeChoice(): string | undefined {
  const control = chosenControl();
  control?.classList.remove('chosen');
  return control?.dataset.choice;
}

/** Calls `onChosen` after each click, and at once if there has been one. */
export function watchChoice(onChosen: () => void): void {
  listener = onChosen;
  if (chosenControl()) onChosen();
}

const controlWith = (state: string): HTMLElement | undefined =>
  firstCard.querySelector<HTMLElement>(`[data-choice]${state}`) ?? undefined;

/**
 * The controls that the pointer holds down, and that had the focus last. The card is usable before
 * this file arrives, so either may have begun already.
 */
let pressed = controlWith(':active');
let focused = controlWith(':focus');

const controlOf = ({ target }: Event): HTMLElement | undefined =>
  (target instanceof Element && target.closest<HTMLElement>('[data-choice]')) || undefined;
const hasModifier = (event: MouseEvent): boolean =>
  event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;

/**
 * Moves the card into the page. A moved element loses the focus, and a press that spans the move
 * never becomes a click, so both are restored.
 */
export function moveCard(place: HTMLElement): void {
  place.append(firstCard);
  if (document.activeElement === document.body) focused?.focus();
  pressed?.click();
  pressed = undefined;
  focused = undefined;
}

firstCard.addEventListener('focusin', (event) => {
  focused = controlOf(event);
});
firstCard.addEventListener('pointerdown', (event) => {
  pressed = event.button === 0 && !hasModifier(event) ? controlOf(event) : undefined;
});
for (const type of ['pointerup', 'pointercancel'])
  addEventListener(type, () => {
    pressed = undefined;
  });

// This replaces the handler of browser.js, which has marked an earlier click in the same way.
firstCard.onclick = (event) => {
  const control = controlOf(event);
  // A link for another tab is left to the browser.
  if (!control || (hasModifier(event) && control.matches('a'))) return;

  event.preventDefault();
  takeChoice();
  control.classList.add('chosen');
  listener?.();
};
