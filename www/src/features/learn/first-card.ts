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

firstCard.addEventListener('click', (event) => {
  const control = event.target instanceof Element && event.target.closest('[data-choice]');
  // A link for another tab is left to the browser.
  const hasModifier = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
  if (!control || (hasModifier && control.matches('a'))) return;

  event.preventDefault();
  takeChoice();
  control.classList.add('chosen');
  listener?.();
});
