import { useLayoutEffect, useRef } from 'preact/hooks'
import { namesText } from '../../parts/format-text.ts'
import type { Editing } from './use-edits.ts'

/** Offers to restore discarded edits. Restore comes last, so that a stray Tab and Space cannot dismiss them. */
export function DiscardedEdits({ editing }: { readonly editing: Editing }) {
  const { discarded, restore, forgetDiscarded } = editing
  const button = useRef<HTMLButtonElement>(null)
  // The button that discarded the edit is gone, so restore the keyboard focus.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) button.current?.focus()
  }, [discarded])
  const keys = Object.keys(discarded)
  if (keys.length === 0) return null
  const restoreOnUndoKey = (event: KeyboardEvent): void => {
    if (event.key !== 'z' || !(event.ctrlKey || event.metaKey)) return
    event.preventDefault()
    restore()
  }
  return (
    <p class="note" role="status">
      You discarded your edit of {namesText(keys)}.{' '}
      <button type="button" onClick={forgetDiscarded}>
        Dismiss
      </button>{' '}
      <button ref={button} type="button" onClick={restore} onKeyDown={restoreOnUndoKey}>
        Restore edit
      </button>
    </p>
  )
}
