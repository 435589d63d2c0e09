import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { usePointInTime } from '../data/point-in-time.ts'
import { session } from '../data/session.ts'
import { createStore, type Store, useStore } from '../data/store.ts'
import { moveFocus, openDialog } from './dialogs.tsx'
import { capitalize } from './format-text.ts'
import { followWrite, useWrite } from './write-result.tsx'

export interface ActionProps {
  /** The action's name, as in the CLI. */
  readonly verb: string
  /** The action's target. */
  readonly object: string
  /** The button's text. Defaults to the verb. */
  readonly label?: string | undefined
  /** The action's effect, with numbers. */
  readonly effect: ComponentChildren
  /** The equivalent CLI command, if there is one. */
  readonly command?: string | undefined
  /** Why the action is unavailable. */
  readonly disabledReason?: string | undefined
  /** Removes the button. An open dialog stays, so that central can explain why it rejects the action. */
  readonly isHidden?: boolean
  readonly isDestructive?: boolean
  /** For an effect that loads after the dialog opens. The user cannot confirm until it is shown. */
  readonly isShown?: Store<boolean>
  readonly act: () => Promise<unknown>
}

/**
 * A button that opens a confirmation dialog with the action's effect. An unavailable action stays enabled and shows
 * the reason, because a disabled button is not reachable by keyboard.
 */
export function Action(props: ActionProps) {
  const { verb, object, label = capitalize(verb), isDestructive = false } = props
  const why = useBlocker(props.disabledReason)
  const button = useRef<HTMLButtonElement>(null)
  useEffect(() => () => moveFocus(button.current), [])
  if (props.isHidden === true) moveFocus(button.current)
  const [isReasonShown, setReasonShown] = useState(false)
  const pending = useRef<Promise<unknown> | undefined>(undefined)
  const onClose = (): void => {
    if (pending.current !== undefined) void followWrite(`${capitalize(verb)} ${object}`, pending.current)
    pending.current = undefined
  }
  const open = (): void => {
    if (why !== undefined) return setReasonShown(true)
    // The dialog keeps these props, because the page updates behind it and the user must confirm what they read.
    openDialog(`${verb} ${object}`, close => <Confirmation {...props} {...{ close, pending }} />, onClose)
  }
  return (
    <>
      {props.isHidden !== true && (
        <button
          ref={button}
          type="button"
          class={isDestructive ? 'grave' : undefined}
          aria-disabled={why !== undefined}
          title={why ?? `${verb} ${object}`}
          onClick={open}
        >
          {label}
          {why !== undefined && <span class="unseen">: unavailable, {why}</span>}
        </button>
      )}
      {isReasonShown && why !== undefined && (
        <span class="quiet" role="status">
          Unavailable: {why}.
        </span>
      )}
    </>
  )
}

/** Returns why a write is unavailable: a historical view, a read-only key, or `unless`. */
export function useBlocker(disabledReason: string | undefined): string | undefined {
  const moment = usePointInTime()
  const who = useStore(session)
  if (moment.seq !== undefined) return 'you are viewing a past state'
  if (who?.role === 'viewer') return 'your API key is read-only'
  return disabledReason
}

interface ConfirmationProps extends ActionProps {
  readonly close: () => void
  /** The write that the open dialog waits for. */
  readonly pending: { current: Promise<unknown> | undefined }
}

const AT_ONCE = createStore(true)

function Confirmation({
  isShown = AT_ONCE,
  verb,
  object,
  effect,
  command,
  act,
  isDestructive,
  close,
  pending,
}: ConfirmationProps) {
  const [notice, attempt, isInProgress] = useWrite()
  const isRead = useStore(isShown)
  const confirm = (): Promise<void> =>
    attempt(async () => {
      const answer = act()
      pending.current = answer
      const isOwn = (): boolean => pending.current === answer
      try {
        await answer
        if (isOwn()) close()
      } finally {
        if (isOwn()) pending.current = undefined
      }
    })
  const confirmOnEnter = ({ key, isComposing, target }: KeyboardEvent): void => {
    const isInField = target instanceof HTMLInputElement && target.type === 'text'
    if (key === 'Enter' && !isComposing && isInField && isRead && !isInProgress) void confirm()
  }
  return (
    <>
      <h2>
        {capitalize(verb)} {object}?
      </h2>
      <div onKeyDown={confirmOnEnter}>{effect}</div>
      {command !== undefined && <Copyable text={command} />}
      {notice}
      <footer>
        <button type="button" autofocus onClick={close}>
          {verb === 'cancel' || isInProgress ? 'Close' : 'Cancel'}
        </button>
        <button
          type="button"
          class={isDestructive === true ? 'grave' : 'main'}
          disabled={isInProgress || !isRead}
          onClick={confirm}
        >
          {capitalize(verb)} {object}
        </button>
      </footer>
    </>
  )
}

/** A command, ID or document with a copy button. */
export function Copyable({ text, name = text }: { readonly text: string; readonly name?: string }) {
  const [copied, setCopied] = useState<string>()
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text)
      setCopied(text)
    } catch {
      // The clipboard API is unavailable over plain HTTP from another machine. The user can still select the text.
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

interface LiveOnlyProps {
  /** The subject of the notice in a historical view. If omitted, there is no notice. */
  readonly what?: string
  readonly children: ComponentChildren
}

/** Wraps content that is not journaled, which a historical view cannot show. */
export function LiveOnly({ what, children }: LiveOnlyProps) {
  const { seq } = usePointInTime()
  if (seq === undefined) return <>{children}</>
  return what === undefined ? null : <p class="quiet">{what} are not available for a past state.</p>
}
