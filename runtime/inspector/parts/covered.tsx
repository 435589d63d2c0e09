import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { looksSecret } from '../../core/manifest/looks-secret.ts'
import { valueText } from './words.ts'

interface CoveredProps {
  readonly name: string
  readonly children: ComponentChildren
  /** What stands there until somebody wants to see it. */
  readonly cover?: ComponentChildren
}

/** Something that looks like a secret: covered until somebody wants to see it, since others may look on. */
export function Covered({ name, children, cover = <span class="quiet">hidden</span> }: CoveredProps) {
  const [isShown, setShown] = useState(false)
  return (
    <span>
      {isShown ? children : cover} <ShowButton name={name} isShown={isShown} show={setShown} />
    </span>
  )
}

interface ShowButtonProps {
  readonly name: string
  readonly isShown: boolean
  readonly show: (isShown: boolean) => void
}

export function ShowButton({ name, isShown, show }: ShowButtonProps) {
  const verb = isShown ? 'Hide' : 'Show'
  return (
    <button type="button" aria-label={`${verb} ${name}`} onClick={() => show(!isShown)}>
      {verb}
    </button>
  )
}

interface ValueProps {
  readonly name: string
  readonly value: unknown
  readonly lengthMax?: number
}

/** The value of an entry in a line, covered where it looks like a secret. */
export function Value({ name, value, lengthMax }: ValueProps) {
  const text = valueText(value, lengthMax)
  const shown = <code class="value">{text}</code>
  if (!looksSecret(name, value)) return shown
  // Another value is covered anew.
  return (
    <Covered key={text} name={name}>
      {shown}
    </Covered>
  )
}
