/** The text field of the editor. This file and CodeMirror are loaded when it is opened first. */
import {
  acceptCompletion,
  autocompletion,
  type CompletionContext,
  type CompletionResult,
  closeBrackets,
  closeBracketsKeymap,
  completionStatus,
} from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { setDiagnostics } from '@codemirror/lint';
import { StateEffect, StateField } from '@codemirror/state';
import { Decoration, type DecorationSet, EditorView, keymap, lineNumbers } from '@codemirror/view';
import type { CheckedText, CompletionView, MarkedText } from '../../engine/core';
import { phone } from '../../ui/phone';

export interface FieldOwner {
  change: (text: string) => void;
  complete: (text: string, at: number) => Promise<CompletionView[]>;
  /** Reports whether the list of completions is open. */
  onList: (isOpen: boolean) => void;
  run: () => void;
  save: () => void;
}

const THEME = EditorView.theme({
  '&': { height: '100%', fontSize: '13px' },
  // A phone zooms in on a field with smaller letters.
  '@media (pointer: coarse)': { '&': { fontSize: '16px' } },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.7' },
  '.cm-content': { caretColor: 'var(--ink)' },
  '.cm-gutters': { border: 'none', background: 'none', color: 'var(--faint)', paddingLeft: '8px' },
  '.cm-line': { paddingLeft: 'calc(6px + 4ch)', textIndent: '-4ch' },
  '.last-action': { background: 'var(--hover)' },
  '.cm-lintRange-error, .cm-lintRange-warning': {
    background: 'none',
    textDecoration: 'underline 2px dotted var(--bad)',
    textUnderlineOffset: '4px',
  },
  '.cm-lintRange-warning': { textDecorationColor: 'var(--warn)' },
  '.cm-tooltip': {
    border: 'none',
    borderRadius: '8px',
    background: 'var(--card)',
    boxShadow: 'var(--shadow)',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)', borderRadius: '8px' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '4px 10px' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': {
    background: 'var(--ink)',
    color: 'var(--card)',
  },
  '.cm-tooltip.cm-completionInfo': { padding: '8px 12px' },
  // In a narrow window, a completion's description would cover the list.
  '.cm-completionInfo-left-narrow, .cm-completionInfo-right-narrow': { display: 'none' },
  '.cm-diagnostic-error, .cm-diagnostic-warning': {
    maxWidth: '400px',
    padding: '8px 12px',
    border: 'none',
  },
});

const markLine = StateEffect.define<number | undefined>();
const markedLine = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(marks, { effects, changes, newDoc }) {
    const effect = effects.find((candidate) => candidate.is(markLine));
    if (effect === undefined) return marks.map(changes);
    if (effect.value === undefined) return Decoration.none;
    const line = newDoc.lineAt(Math.min(effect.value, newDoc.length));
    return Decoration.set(Decoration.line({ class: 'last-action' }).range(line.from));
  },
  provide: (field) => EditorView.decorations.from(field),
});

async function completions(
  context: CompletionContext,
  owner: FieldOwner,
): Promise<CompletionResult | null> {
  if (!context.explicit && !context.matchBefore(/[\w"]|= /)) return null;
  const text = context.state.doc.toString();
  const candidates = await owner.complete(text, context.pos);
  if (candidates[0] === undefined) return null;

  const { from, to } = candidates[0].replacement;
  return {
    // Skip an opening quote, because the names that are matched have none.
    from: text[from] === '"' && from < context.pos ? from + 1 : from,
    options: candidates.map(({ name, about, replacement }) => ({
      label: name,
      ...(about && { info: about }),
      apply: (view: EditorView) =>
        view.dispatch({
          changes: { from, to, insert: replacement.text },
          selection: { anchor: from + replacement.text.length },
          userEvent: 'input.complete',
        }),
    })),
  };
}

export class Field {
  readonly #view: EditorView;

  constructor(host: HTMLElement, text: string, owner: FieldOwner) {
    const handled = (act: () => void) => (): boolean => {
      act();
      return true;
    };
    this.#view = new EditorView({
      // The site's Content Security Policy allows no `<style>`. In a shadow root, CodeMirror needs
      // none.
      parent: host.attachShadow({ mode: 'open' }),
      doc: text,
      extensions: [
        THEME,
        lineNumbers(),
        history(),
        closeBrackets(),
        markedLine,
        autocompletion({
          override: [(context) => completions(context, owner)],
          icons: false,
          compareCompletions: (one, other) => one.label.length - other.label.length,
        }),
        keymap.of([
          { key: 'Mod-Enter', run: handled(owner.run) },
          { key: 'Mod-s', run: handled(owner.save) },
          { key: 'Tab', run: acceptCompletion },
          ...closeBracketsKeymap,
          ...defaultKeymap,
          ...historyKeymap.map((key) => ({ ...key, stopPropagation: true })),
        ]),
        // Wrap lines only on phones, which would show too little of one. Elsewhere each action
        // stays on one line.
        phone.current ? EditorView.lineWrapping : [],
        EditorView.contentAttributes.of({ 'aria-label': 'Scenario', tabindex: '0' }),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (docChanged) owner.change(state.doc.toString());
          owner.onList(completionStatus(state) === 'active');
        }),
      ],
    });
    this.#view.focus();
  }

  /**
   * Shows a text. It replaces only what differs, so that the cursor and the scroll position stay.
   */
  show(text: string): void {
    const old = this.#view.state.doc.toString();
    if (old === text) return;
    const shorter = Math.min(old.length, text.length);
    let from = 0;
    let suffixLength = 0;
    while (from < shorter && old[from] === text[from]) from += 1;
    while (
      from + suffixLength < shorter &&
      old.at(-1 - suffixLength) === text.at(-1 - suffixLength)
    )
      suffixLength += 1;
    const insert = text.slice(from, text.length - suffixLength);
    this.#view.dispatch({ changes: { from, to: old.length - suffixLength, insert } });
  }

  /**
   * Puts the cursor at an action, or else at the end of the fields, where the list of actions
   * belongs.
   */
  begin(action: number | undefined): void {
    const { doc, selection } = this.#view.state;
    // The reader has already moved the cursor.
    if (selection.main.head > 0) return;
    const line = doc.lineAt(action ?? doc.toString().search(/\n\[|$/));
    const effects = EditorView.scrollIntoView(line.from, { y: 'start', yMargin: 48 });
    this.#view.dispatch({ selection: { anchor: action ?? line.to }, effects });
  }

  select({ from, to }: MarkedText): void {
    const effects = EditorView.scrollIntoView(from, { y: 'center' });
    this.#view.dispatch({ selection: { anchor: from, head: to }, effects });
    this.#view.focus();
  }

  markProblems({ error, warnings }: CheckedText): void {
    const severity: 'error' | 'warning' = error ? 'error' : 'warning';
    const marks = (error ? [error] : warnings).map((diagnostic) => ({
      ...diagnostic,
      message: diagnostic.text,
      severity,
    }));
    this.#view.dispatch(setDiagnostics(this.#view.state, marks));
  }

  markLine(at: number | undefined): void {
    this.#view.dispatch({ effects: markLine.of(at) });
  }

  destroy(): void {
    this.#view.destroy();
  }
}
