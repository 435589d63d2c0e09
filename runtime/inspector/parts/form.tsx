import type { ComponentChildren } from 'preact'
import { useEffect, useId, useState } from 'preact/hooks'
import { useBlocker } from './action.tsx'
import { ShowButton } from './redacted.tsx'
import '../styles/forms.css'
import { type Choice, Options } from './inputs.tsx'
import { useWrite } from './write-result.tsx'

interface FieldProps {
  readonly label: string
  readonly hint?: ComponentChildren
  readonly value: string
  readonly set: (value: string) => void
  readonly example?: string | undefined
  readonly isMasked?: boolean
  /** The value and label of each option. If omitted, the field is a text input. */
  readonly choices?: readonly Choice[] | undefined
}

/** A text input or select, with a label above and a hint below. */
export function Field({ label, hint, value, set, example, choices, isMasked = false }: FieldProps) {
  const id = useId()
  const common = { id, value, 'aria-describedby': hint === undefined ? undefined : `${id}-hint` }
  return (
    <div class="form-field">
      <label for={id}>{label}</label>
      {choices === undefined ? (
        <input
          {...common}
          {...(isMasked ? { type: 'password', autocomplete: 'new-password' } : { autocomplete: 'off' })}
          placeholder={example}
          autocapitalize="off"
          spellcheck={false}
          onInput={event => set(event.currentTarget.value)}
        />
      ) : (
        <select {...common} onChange={event => set(event.currentTarget.value)}>
          <Options of={choices} />
        </select>
      )}
      {hint !== undefined && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  )
}

interface FormProps {
  /** The button's text. */
  readonly label: string
  /** Why the user may not submit the form. Shown immediately, so that the user does not fill it in needlessly. */
  readonly denied?: string | undefined
  /** What is missing from the form. Shown on submit. */
  readonly missingInput?: string | undefined
  /** Whether the next step is another button. */
  readonly isDone?: boolean
  /** Adds a button that discards the input. */
  readonly discard?: (() => void) | undefined
  readonly act: () => Promise<unknown>
  readonly children: ComponentChildren
}

/** A form with one submit button. Errors from central appear above the button. */
export function Form({ label, denied, missingInput, isDone = false, discard, act, children }: FormProps) {
  const why = useBlocker(denied)
  const [notice, attempt, isInProgress] = useWrite()
  const [isTried, setTried] = useState(false)
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    setTried(missingInput !== undefined)
    if (why !== undefined || missingInput !== undefined || isInProgress) return
    await attempt(act)
  }
  const blocker = why ?? (isTried ? missingInput : undefined)
  return (
    <form class="form" onSubmit={submit}>
      {children}
      {notice}
      <div class="actions">
        <button
          type="submit"
          class={why === undefined && !isDone ? 'main' : undefined}
          aria-disabled={why !== undefined || isInProgress}
        >
          {label}
        </button>
        {discard && (
          <button type="button" onClick={discard}>
            Discard changes
          </button>
        )}
        <span class="quiet" role="status">
          {isInProgress ? 'Submitting…' : blocker !== undefined && `Cannot continue: ${blocker}.`}
        </span>
      </div>
    </form>
  )
}

interface SecretTextProps {
  readonly name: string
  readonly text: string
  /** The same text with the secret redacted. */
  readonly redacted: string
}

/** Text that contains a secret. It can be copied while it is redacted. */
export function SecretText({ name, text, redacted }: SecretTextProps) {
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
        <code>{isShown ? text : redacted}</code>
        <span>
          {redacted !== text && <ShowButton name={name} isShown={isShown} show={setShown} />}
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

/** The placeholder for a secret. */
export const SECRET_PLACEHOLDER = '••••••••••••'

/**
 * State for a secret that central returns only once. It is cleared on `pagehide`, because the browser may cache the
 * page.
 */
export function useOneTimeSecret<Value>(): readonly [Value | undefined, (value: Value | undefined) => void] {
  const [value, set] = useState<Value>()
  useEffect(() => {
    const forget = (): void => set(undefined)
    window.addEventListener('pagehide', forget)
    return () => window.removeEventListener('pagehide', forget)
  }, [])
  return [value, set]
}

/** Splits a field's text at commas and whitespace. */
export function splitList(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter(word => word !== '')
}
