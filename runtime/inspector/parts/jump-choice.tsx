import { shellWord } from '../../lib/text/shell-word.ts'

interface JumpChoiceProps {
  readonly isAllowed: boolean
  readonly setAllowed: (isAllowed: boolean) => void
}

/** Accepts a value that becomes empty, stops parsing or exceeds `x-confman-max-change`. */
export function JumpChoice({ isAllowed, setAllowed }: JumpChoiceProps) {
  return (
    <p>
      <label>
        <input
          type="checkbox"
          checked={isAllowed}
          onChange={event => setAllowed(event.currentTarget.checked)}
        />{' '}
        Allow the jump: this change is intended
      </label>
    </p>
  )
}

/** Returns the names that central asks for, if one of its messages refuses a jump. Reads the flags of that message. */
export function jumpsNamedIn(messages: readonly string[], candidates: readonly string[]): readonly string[] {
  return candidates.filter(name =>
    messages.some(text => `${text} `.includes(`--allow-jump ${shellWord(name)} `)),
  )
}

export function jumpSearch(allowJump: readonly string[]): string {
  const search = new URLSearchParams(allowJump.map(name => ['allowJump', name])).toString()
  return search === '' ? '' : `?${search}`
}
