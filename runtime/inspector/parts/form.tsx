import type { ComponentChildren } from 'preact'
import { useEffect, useId, useState } from 'preact/hooks'
import { type Problem, problemOf } from '../data/api.ts'
import { useHindrance } from './action.tsx'
import { ShowButton } from './covered.tsx'
import { ProblemNotice } from './panel.tsx'
import '../styles/forms.css'

interface FieldProps {
  readonly label: string
  readonly hint?: ComponentChildren
  readonly value: string
  readonly set: (value: string) => void
  readonly example?: string | undefined
  /** Value and text of each choice; left out, anything can be typed. */
  readonly choices?: readonly (readonly [string, string])[] | undefined
}

/** A line to type or a choice, with its name above it and a hint below. */
export function Field({ label, hint, value, set, example, choices }: FieldProps) {
  const id = useId()
  const common = { id, value, 'aria-describedby': hint === undefined ? undefined : `${id}-hint` }
  return (
    <div class="form-field">
      <label for={id}>{label}</label>
      {choices === undefined ? (
        <input
          {...common}
          placeholder={example}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onInput={event => set(event.currentTarget.value)}
        />
      ) : (
        <select {...common} onChange={event => set(event.currentTarget.value)}>
          {choices.map(([choice, text]) => (
            <option key={choice} value={choice}>
              {text}
            </option>
          ))}
        </select>
      )}
      {hint !== undefined && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  )
}

interface FormProps {
  /** What stands on its button. */
  readonly label: string
  /** Why the reader may not send it: said at once, so that nobody fills it in for nothing. */
  readonly denied?: string | undefined
  /** What is missing in it: said when the button is pressed. */
  readonly lacks?: string | undefined
  /** Whether the next step is another button. */
  readonly isDone?: boolean
  readonly act: () => Promise<unknown>
  readonly children: ComponentChildren
}

/** Fields and one button. What central has against them stands above the button. */
export function Form({ label, denied, lacks, isDone = false, act, children }: FormProps) {
  const why = useHindrance(denied)
  const [problem, setProblem] = useState<Problem>()
  const [isTried, setTried] = useState(false)
  const [isUnderWay, setUnderWay] = useState(false)
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    setTried(lacks !== undefined)
    if (why !== undefined || lacks !== undefined || isUnderWay) return
    setUnderWay(true)
    setProblem(undefined)
    await act().catch((thrown: unknown) => setProblem(problemOf(thrown)))
    setUnderWay(false)
  }
  const told = why ?? (isTried ? lacks : undefined)
  return (
    <form class="form" onSubmit={submit}>
      {children}
      {problem !== undefined && <ProblemNotice problem={problem} />}
      <div class="actions">
        <button
          type="submit"
          class={why === undefined && !isDone ? 'main' : undefined}
          aria-disabled={why !== undefined || isUnderWay}
        >
          {label}
        </button>
        <span class="quiet" role="status">
          {isUnderWay ? 'Submitting…' : told !== undefined && `Cannot continue: ${told}.`}
        </span>
      </div>
    </form>
  )
}

interface SecretTextProps {
  readonly name: string
  readonly text: string
  /** The same without the secret. */
  readonly covered: string
}

/** A text with a secret in it. It can be copied while it is covered. */
export function SecretText({ name, text, covered }: SecretTextProps) {
  const [isShown, setShown] = useState(false)
  const [copied, setCopied] = useState<string>()
  const [isRefused, setRefused] = useState(false)
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text)
      setCopied(text)
    } catch {
      setRefused(true)
    }
  }
  return (
    <>
      <div class="secret-text">
        <code>{isShown ? text : covered}</code>
        <span>
          {covered !== text && <ShowButton name={name} isShown={isShown} show={setShown} />}
          <button type="button" onClick={copy} aria-label={`Copy ${name}`}>
            {copied === text ? 'Copied' : 'Copy'}
          </button>
        </span>
      </div>
      {isRefused && (
        <p class="quiet" role="status">
          The browser blocked clipboard access, which usually requires HTTPS. Show the text and copy it
          manually.
        </p>
      )}
    </>
  )
}

/** What stands in place of a secret. */
export const DOTS = '••••••••••••'

/** State for a secret that central tells once. A browser may keep a page that is left: it is forgotten then. */
export function useToldOnce<Value>(): readonly [Value | undefined, (value: Value | undefined) => void] {
  const [value, set] = useState<Value>()
  useEffect(() => {
    const forget = (): void => set(undefined)
    window.addEventListener('pagehide', forget)
    return () => window.removeEventListener('pagehide', forget)
  }, [])
  return [value, set]
}

/** The words of a field that takes several, with commas or blanks between them. */
export function wordsIn(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter(word => word !== '')
}
