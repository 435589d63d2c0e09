import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { CodeEditor } from './code-editor.ts'
import { editableText, withLineEndsOf } from './line-ends.ts'
import type { SyntaxProblem } from './syntax-problem.ts'
import type { Syntax } from './syntax.ts'
import { useEditorBundle } from './use-editor-bundle.ts'

/** Longer text scrolls. */
const ROWS_MAX = 20
const HINT = 'Tab indents. Escape, then Tab leaves the editor. Ctrl-F or ⌘F searches.'
export const ONE_LINE_HINT = 'Enter opens the review. Shift-Enter adds a line.'

interface TextInputProps {
  readonly label: string
  readonly text: string
  readonly syntax: Syntax | undefined
  readonly isMasked: boolean
  readonly isInvalid: boolean
  readonly edit: (text: string) => void
  /** Called for Enter in a one-line value. */
  readonly submit: () => void
}

/**
 * A textarea that becomes a code editor if its text has a syntax or several lines. Autocomplete is off so that the
 * browser does not restore a secret, and spell checking is off because some browsers do it remotely.
 */
export function TextInput({ label, text, syntax, isMasked, isInvalid, edit, submit }: TextInputProps) {
  const [shown, onEdit] = useEditableText(text, edit)
  const field = useRef<HTMLTextAreaElement>(null)
  const host = useRef<HTMLDivElement>(null)
  const [editor, setEditor] = useState<CodeEditor>()
  const [problem, onCheck] = useState<SyntaxProblem>()
  const bundle = useEditorBundle(editor !== undefined || syntax !== undefined || shown.includes('\n'))
  const isOneLine = editor === undefined && syntax === undefined && !shown.includes('\n')
  // The button that opened this field is gone, so restore the keyboard focus.
  useLayoutEffect(() => {
    if (shown.includes('\n')) field.current?.setSelectionRange(0, 0)
    field.current?.focus()
  }, [])
  useLayoutEffect(() => {
    if (typeof bundle !== 'object' || host.current === null || field.current === null) return undefined
    const opened = bundle.openEditor(host.current, {
      label,
      hint: HINT,
      field: field.current,
      onEdit,
      onCheck,
    })
    setEditor(opened)
    return () => opened.destroy()
  }, [bundle])
  useLayoutEffect(() => editor?.setText(shown), [editor, shown])
  useLayoutEffect(() => editor?.setSyntax(syntax), [editor, syntax])
  return (
    <>
      <div ref={host} class={isMasked ? 'code-editor covered' : 'code-editor'} />
      {editor === undefined ? (
        <textarea
          ref={field}
          aria-label={label}
          aria-invalid={isInvalid}
          class={isMasked ? 'covered' : undefined}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onKeyDown={isOneLine ? event => submitOnEnter(event, submit) : undefined}
          rows={Math.min(ROWS_MAX, Math.max(syntax === undefined ? 1 : 6, shown.split('\n').length))}
          value={shown}
          onInput={event => onEdit(event.currentTarget.value)}
        />
      ) : (
        <>
          <small class="quiet">{HINT}</small>
          <div class="syntax-warning" role="status">
            {problem && (isMasked ? problem.summary : `${problem.summary}: ${problem.detail}`)}
          </div>
        </>
      )}
      {isOneLine && <small class="quiet">{ONE_LINE_HINT}</small>}
      {bundle === 'failed' && (
        <div class="syntax-warning" role="status">
          The editor did not load, so there are no syntax warnings. You can still edit and submit the text.
        </div>
      )}
    </>
  )
}

/** Makes a textarea treat Enter as an input does. An input method uses Enter to confirm its text. */
export function submitOnEnter(event: KeyboardEvent, submit: () => void): void {
  if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return
  event.preventDefault()
  submit()
}

/** Converts between a value and the text of an input. The callback of any render stays valid. */
function useEditableText(
  text: string,
  edit: (text: string) => void,
): readonly [string, (typed: string) => void] {
  const { current: state } = useRef({ original: '', text: '', shown: '', edit })
  state.edit = edit
  // Text that the user did not type defines the line ends.
  if (text !== state.text) Object.assign(state, { original: text, text, shown: editableText(text) })
  const onEdit = (typed: string): void => {
    state.shown = typed
    state.text = withLineEndsOf(state.original, typed)
    state.edit(state.text)
  }
  return [state.shown, onEdit]
}
