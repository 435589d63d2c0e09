import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { type Problem, problemOf } from '../data/api.ts'
import { useMoment } from '../data/moment.ts'
import { session } from '../data/session.ts'
import { createStore, type Store, useStore } from '../data/store.ts'
import { ProblemNotice } from './panel.tsx'
import { capital } from './words.ts'

export interface ActionProps {
  /** The verb, as the command line has it. */
  readonly verb: string
  /** What it is done to. */
  readonly object: string
  /** What stands on the button; left out, the verb. */
  readonly label?: string | undefined
  /** What comes of it, with numbers. */
  readonly effect: ComponentChildren
  /** The same on the command line, where one command does it. */
  readonly command?: string | undefined
  /** Why it cannot be done now. */
  readonly unless?: string | undefined
  readonly isGrave?: boolean
  /** Where the effect is read after the question opens: nobody can agree before it is shown. */
  readonly isShown?: Store<boolean>
  readonly act: () => Promise<unknown>
}

/**
 * A button that says what it is about to do before it does it. Where it cannot be pressed it says why: a disabled button
 * cannot be reached by keyboard, so it stays enabled and explains itself.
 */
export function Action(props: ActionProps) {
  const { verb, object, label = capital(verb), isGrave = false } = props
  const why = useHindrance(props.unless)
  const button = useRef<HTMLButtonElement>(null)
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => () => leaveFocus(button.current), [])
  // The page goes on changing behind the question: what is agreed to is what was read.
  const [asked, setAsked] = useState<ActionProps>()
  const [isTold, setTold] = useState(false)
  const open = (): void => {
    if (why !== undefined) return setTold(true)
    setAsked(props)
    queueMicrotask(() => dialog.current?.showModal())
  }
  return (
    <>
      <button
        ref={button}
        type="button"
        class={isGrave ? 'grave' : undefined}
        aria-disabled={why !== undefined}
        title={why ?? `${verb} ${object}`}
        onClick={open}
      >
        {label}
        {why !== undefined && <span class="unseen">: unavailable, {why}</span>}
      </button>
      {isTold && why !== undefined && (
        <span class="quiet" role="status">
          Unavailable: {why}.
        </span>
      )}
      {asked !== undefined && (
        <dialog ref={dialog} onClose={() => setAsked(undefined)} aria-label={`${verb} ${object}`}>
          <Confirmation {...asked} close={() => dialog.current?.close()} />
        </dialog>
      )}
    </>
  )
}

/** What is done can often not be done again, and its button goes: without a mouse one would begin at the top anew. */
function leaveFocus(button: HTMLElement | null): void {
  if (document.activeElement === button)
    document.querySelector<HTMLElement>('h1')?.focus({ preventScroll: true })
}

/** The past cannot be changed, and not everybody may change the present. */
export function useHindrance(unless: string | undefined): string | undefined {
  const moment = useMoment()
  const who = useStore(session)
  if (moment.seq !== undefined) return 'you are viewing a past state'
  if (who?.role === 'viewer') return 'your API key is read-only'
  return unless
}

const AT_ONCE = createStore(true)

function Confirmation({
  isShown = AT_ONCE,
  verb,
  object,
  effect,
  command,
  act,
  isGrave,
  close,
}: ActionProps & { readonly close: () => void }) {
  const [problem, setProblem] = useState<Problem>()
  const [isUnderWay, setUnderWay] = useState(false)
  const isRead = useStore(isShown)
  const confirm = async (): Promise<void> => {
    setUnderWay(true)
    try {
      await act()
      close()
    } catch (thrown) {
      setProblem(problemOf(thrown))
    }
    setUnderWay(false)
  }
  return (
    <>
      <h2>
        {capital(verb)} {object}?
      </h2>
      <div>{effect}</div>
      {command !== undefined && <Copyable text={command} />}
      {problem !== undefined && <ProblemNotice problem={problem} />}
      <footer>
        <button type="button" autofocus onClick={close}>
          {verb === 'cancel' ? 'Close' : 'Cancel'}
        </button>
        <button
          type="button"
          class={isGrave === true ? 'grave' : 'main'}
          disabled={isUnderWay || !isRead}
          onClick={confirm}
        >
          {capital(verb)} {object}
        </button>
      </footer>
    </>
  )
}

/** A command, an id or a document, with a button that copies it. */
export function Copyable({ text, name = text }: { readonly text: string; readonly name?: string }) {
  const [copied, setCopied] = useState<string>()
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text)
      setCopied(text)
    } catch {
      // Over plain HTTP from another machine browsers have no clipboard: the text can be selected.
    }
  }
  return (
    <p class="copyable">
      <code>{text}</code>
      <button type="button" onClick={copy} aria-label={`Copy: ${name}`}>
        {copied === text ? 'Copied' : 'Copy'}
      </button>
    </p>
  )
}

interface OnlyNowProps {
  /** What it is about, as the beginning of a sentence; left out, a page of the past says nothing of it. */
  readonly what?: string
  readonly children: ComponentChildren
}

/** What is in no journal: a page of the past cannot show how it was. */
export function OnlyNow({ what, children }: OnlyNowProps) {
  const { seq } = useMoment()
  if (seq === undefined) return <>{children}</>
  return what === undefined ? null : <p class="quiet">{what} are not available for a past state.</p>
}
