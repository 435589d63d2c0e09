import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands'
import { json } from '@codemirror/lang-json'
import { yaml } from '@codemirror/lang-yaml'
import { indentUnit } from '@codemirror/language'
import { linter, lintGutter } from '@codemirror/lint'
import { search, searchKeymap } from '@codemirror/search'
import { type ChangeSpec, Compartment, type Extension, Transaction } from '@codemirror/state'
import {
  EditorView,
  highlightActiveLineGutter,
  highlightSpecialChars,
  keymap,
  lineNumbers,
} from '@codemirror/view'
import { diffSequence } from '../../../../core/diff/diff-sequence.ts'
import { EDITOR_THEME } from './editor-theme.ts'
import { type SyntaxProblem, syntaxProblem } from './syntax-problem.ts'
import type { Syntax } from './syntax.ts'

export { syntaxProblem }

const CHECK_DELAY_MS = 300
/** How long after Escape the Tab key moves the focus. Any other key ends this period. */
const LEAVING_MS = 60_000

interface EditorOptions {
  readonly label: string
  readonly hint: string
  /** The editor takes over the text, the selection and the focus of this field. */
  readonly field: HTMLTextAreaElement
  readonly onEdit: (text: string) => void
  readonly onCheck: (problem: SyntaxProblem | undefined) => void
}

export interface CodeEditor {
  /** Shows a change that the user did not type, such as a merge. Ctrl-Z does not revert it. */
  setText(text: string): void
  setSyntax(syntax: Syntax | undefined): void
  destroy(): void
}

/**
 * Opens CodeMirror in a shadow root, where it uses a constructed style sheet. Elsewhere it adds a `<style>` element,
 * which the Content Security Policy blocks.
 */
export function openEditor(
  host: HTMLElement,
  { label, hint, field, onEdit, onCheck }: EditorOptions,
): CodeEditor {
  const hasFocus = document.activeElement === field
  const language = new Compartment()
  const view = new EditorView({
    parent: host.attachShadow({ mode: 'open' }),
    doc: field.value,
    selection: { anchor: field.selectionStart, head: field.selectionEnd },
    ...(hasFocus && { scrollTo: EditorView.scrollIntoView(field.selectionEnd) }),
    extensions: [
      lineNumbers(),
      lintGutter(),
      highlightActiveLineGutter(),
      highlightSpecialChars(),
      history(),
      search({ top: true }),
      keymap.of([
        ...searchKeymap,
        { key: 'Escape', run: letTabLeave },
        ...defaultKeymap,
        ...historyKeymap,
        indentWithTab,
      ]),
      language.of([]),
      EDITOR_THEME,
      // CodeMirror ignores the page's scroll padding, which keeps the cursor clear of the bar of unsent edits.
      EditorView.scrollMargins.of(() => ({
        bottom: Number.parseFloat(document.documentElement.style.scrollPaddingBottom) || 0,
      })),
      EditorView.contentAttributes.of({ 'aria-label': label, 'aria-description': hint, tabindex: '0' }),
      EditorView.updateListener.of(({ transactions, state }) => {
        if (transactions.some(one => one.docChanged && one.annotation(Transaction.addToHistory) !== false))
          onEdit(state.doc.toString())
      }),
    ],
  })
  if (hasFocus) view.focus()
  return {
    setText(text) {
      const shown = view.state.doc.toString()
      if (text !== shown)
        view.dispatch({
          changes: changesBetween(shown, text),
          annotations: Transaction.addToHistory.of(false),
        })
    },
    setSyntax: syntax =>
      view.dispatch({
        effects: language.reconfigure(languageOf(syntax, view.state.doc.toString(), onCheck)),
      }),
    destroy: () => view.destroy(),
  }
}

/** CodeMirror's own handler allows two seconds, and misses an Escape that also clears a selection. */
function letTabLeave(view: EditorView): boolean {
  view.setTabFocusMode(LEAVING_MS)
  return true
}

function languageOf(syntax: Syntax | undefined, text: string, onCheck: EditorOptions['onCheck']): Extension {
  // Indent like the file's first indented line. YAML forbids tabs.
  const [unit = '  '] = (syntax === 'YAML' ? /^ {2,4}(?=\S)/m : /^(?:\t| {2,4})(?=\S)/m).exec(text) ?? []
  return [
    indentUnit.of(unit),
    syntax === undefined ? [] : { YAML: yaml, JSON: json }[syntax](),
    linter(
      ({ state: { doc } }) => {
        const problem = syntax && syntaxProblem(syntax, doc.toString())
        onCheck(problem)
        if (problem === undefined) return []
        const { offset, detail } = problem
        return [{ from: offset, to: doc.lineAt(offset).to, severity: 'warning', message: detail }]
      },
      { delay: CHECK_DELAY_MS },
    ),
  ]
}

/** Replaces only the changed lines, so that the cursor and the undo history stay valid. */
function changesBetween(before: string, after: string): ChangeSpec {
  const [old, updated] = [before.split(/^/m), after.split(/^/m)]
  let offset = 0
  const starts = [0, ...old.map(line => (offset += line.length))]
  return diffSequence(old, updated).map(({ oldStart, oldEnd, newStart, newEnd }) => ({
    from: starts[oldStart] ?? 0,
    to: starts[oldEnd] ?? 0,
    insert: updated.slice(newStart, newEnd).join(''),
  }))
}
