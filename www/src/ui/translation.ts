/**
 * Keeps the playground true under a browser's translation.
 *
 * Chrome and Edge replace each text node by `<font>` elements. Svelte goes on writing to the node
 * that has left, and looks for it when it removes a block. So each such node is put back without
 * its text, and when Svelte changes anything in its element, the texts there are shown in new
 * elements, which the browser translates again.
 *
 * Until a `<font>` appears, this only looks at the names of the nodes that are added.
 */
import { splitLiterals } from './literals';

let begin = (): void => undefined;
export const translationBegins = new Promise<void>((resolve) => {
  begin = resolve;
});

/** Svelte's nodes that are empty because something else shows their text. */
const texts = new WeakMap<Text, string>();
/** The elements that show such texts. */
const copies = new WeakSet<Node>();
/**
 * The elements in which the browser has replaced a text, each with the number of its discarded
 * translations.
 */
const translated = new WeakMap<Node, number>();
/**
 * The most translations of one text that are discarded, because a browser may add words beside the
 * copies each time.
 */
const MAX_DISCARDED = 2;

const isFont = (node: Node): boolean => node.nodeName === 'FONT';
const isForeign = (node: Node): boolean => isFont(node) || copies.has(node);
const textOf = (node: Text): string => texts.get(node) ?? node.data;

function addsFont({ addedNodes }: MutationRecord): boolean {
  for (const node of addedNodes) if (isFont(node)) return true;
  return false;
}

function hide(node: Text): void {
  texts.set(node, textOf(node));
  node.data = '';
}

function copyOf(text: string): HTMLElement {
  const copy = document.createElement('span');
  for (const part of splitLiterals(text)) {
    const props = { translate: false, textContent: part.text };
    copy.append(part.isLiteral ? Object.assign(document.createElement('span'), props) : part.text);
  }
  copies.add(copy);
  return copy;
}

/** Returns svelte's text nodes in an element. Those with no element between them are one group. */
function textGroups(element: Element): Text[][] {
  const groups: Text[][] = [[]];
  for (const node of element.childNodes) {
    if (node instanceof Text) groups.at(-1)?.push(node);
    else if (node instanceof Element && !isForeign(node)) groups.push([]);
  }
  return groups;
}

const joined = (group: Text[]): string => group.map(textOf).join('');

/** Replaces the translations in an element by its present texts. */
function showAgain(element: Element): void {
  for (const node of [...element.childNodes].filter(isForeign)) node.remove();
  for (const group of textGroups(element)) {
    const text = joined(group);
    for (const node of group) hide(node);
    if (text.trim() !== '') {
      group[0]?.before(copyOf(text));
      continue;
    }
    // Pure white space gets no copy, because in a flex container that element would add a gap.
    for (const node of group) {
      node.data = textOf(node);
      texts.delete(node);
    }
  }
}

/** Puts back the text nodes that the browser has taken, and undoes its changes of the order. */
function takeBack(element: Element, changes: MutationRecord[]): void {
  // Undo the changes on a list, newest first, to find the children as Svelte had left them.
  let before: Node[] = [...element.childNodes];
  for (const { addedNodes, removedNodes, previousSibling } of changes.toReversed()) {
    const added = new Set(addedNodes);
    before = before.filter((node) => !added.has(node));
    before.splice(previousSibling ? before.indexOf(previousSibling) + 1 : 0, 0, ...removedNodes);
  }
  let next: Node | null = null;
  for (const node of before.filter((child) => !isForeign(child)).toReversed()) {
    const isTaken = node.parentNode !== element;
    if (isTaken && !(node instanceof Text)) continue;
    if (isTaken && node instanceof Text) hide(node);
    const isLate = next && node.compareDocumentPosition(next) & Node.DOCUMENT_POSITION_PRECEDING;
    if (isTaken || isLate) element.insertBefore(node, next);
    next = node;
  }
}

/**
 * Removes the text nodes that "Show original" puts in place of the fonts. Svelte doesn't know them,
 * so they would stay.
 */
function removeOriginals(changes: MutationRecord[]): void {
  const removed = changes.flatMap(({ removedNodes }) => [...removedNodes]);
  const isOwn = (node: Node): boolean => node instanceof Text && texts.has(node);
  if (!removed.some(isFont) || !removed.every(isFont)) return;
  for (const node of changes.flatMap(({ addedNodes }) => [...addedNodes]))
    if (node instanceof Text && !isOwn(node)) node.remove();
}

/** Handles the changes of one element, whether the browser or Svelte has made them. */
function follow(element: HTMLElement, changes: MutationRecord[]): void {
  const written = changes.filter(({ type }) => type === 'characterData');
  const ofChildren = changes.filter(({ type }) => type === 'childList');
  const isByBrowser = ofChildren.some(addsFont);
  const discarded = translated.get(element);
  if (!isByBrowser && discarded === undefined) return;

  for (const { target } of written) if (target instanceof Text) texts.delete(target);
  if (isByBrowser) takeBack(element, ofChildren);
  else removeOriginals(ofChildren);
  if (!isByBrowser || written.length > 0) {
    translated.set(element, 0);
    showAgain(element);
    return;
  }

  // Discard a doubtful translation, so that the browser translates fresh copies. The first one may
  // have changed a name or a command, and a later one may be that of an outdated text.
  const parts = textGroups(element).flatMap((group) => splitLiterals(joined(group)));
  const isDoubtful = discarded !== undefined || parts.some((part) => part.isLiteral);
  const discards = isDoubtful && (discarded ?? 0) < MAX_DISCARDED;
  translated.set(element, (discarded ?? 0) + Number(discards));
  if (discards) showAgain(element);
}

/** Tells whether an element is Svelte's, and not part of a translation or a copy. */
function isSvelteElement(node: Node | null): node is HTMLElement {
  for (let outer = node; outer; outer = outer.parentNode) if (isForeign(outer)) return false;
  return node instanceof HTMLElement;
}

export function followTranslation(root: HTMLElement): void {
  let hasBegun = false;
  const observer = new MutationObserver((changes) => {
    if (!hasBegun) {
      if (!changes.some(addsFont)) return;
      hasBegun = true;
      begin();
      observer.observe(root, { subtree: true, childList: true, characterData: true });
    }
    const byElement = new Map<HTMLElement, MutationRecord[]>();
    for (const change of changes) {
      const element = change.type === 'childList' ? change.target : change.target.parentNode;
      if (!isSvelteElement(element)) continue;
      const ofElement = byElement.get(element) ?? [];
      ofElement.push(change);
      byElement.set(element, ofElement);
    }
    for (const [element, ofElement] of byElement) follow(element, ofElement);
    // Discard the records of the changes that were just made here.
    observer.takeRecords();
  });
  observer.observe(root, { subtree: true, childList: true });
}
