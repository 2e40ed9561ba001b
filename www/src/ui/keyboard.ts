/** Makes the keys of the playground and of the manual work with any layout and input method. */

/** The signs of an American keyboard that are shortcuts, without and with Shift. */
const SIGNS: Readonly<Record<string, string>> = {
  Comma: ',<',
  Period: '.>',
  Semicolon: ';:',
  Slash: '/?',
  Minus: '-_',
  Equal: '=+',
  Digit0: '0)',
};
/** Greek and Hebrew keyboards have these signs in the places of Q and W. */
const SIGNS_FOR_LETTERS: readonly string[] = ['KeyQ ;', 'KeyQ /', "KeyW '"];

/** Returns the key. For a character beyond ASCII, it is the American key in the same place. */
export function latinKey(event: KeyboardEvent): string {
  const { key, code, shiftKey } = event;
  const isForeign = /\P{ASCII}/u.test(key) || SIGNS_FOR_LETTERS.includes(`${code} ${key}`);
  if (!isForeign || event.getModifierState('AltGraph')) return key;
  return /^Key(.)$/.exec(code)?.[1]?.toLowerCase() ?? SIGNS[code]?.[Number(shiftKey)] ?? key;
}

/** Safari ends a composition before it reports the last key, which then has only this code. */
const COMPOSING = 229;

/** Keeps the keys that choose, confirm or cancel a word in a field from all other listeners. */
export function leaveKeysToInputMethods(): void {
  const stop = (event: KeyboardEvent): void => {
    const isInField = event.target instanceof Element && event.target.matches('input, textarea');
    if (isInField && (event.isComposing || event.keyCode === COMPOSING)) event.stopPropagation();
  };
  addEventListener('keydown', stop, { capture: true });
}

/** Returns the text field that has the focus, if any. */
export const focusedField = (): Element | undefined =>
  document.activeElement?.closest(
    'input:not([type="range"], [type="checkbox"], [type="radio"]), textarea, [contenteditable]',
  ) ?? undefined;
