/** Returns a key handler by which Enter and Space click an element that is not a button. */
export const press =
  (onclick: () => void) =>
  (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    event.stopPropagation();
    onclick();
  };
