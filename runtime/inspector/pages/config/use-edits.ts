import { useLayoutEffect, useRef } from 'preact/hooks'
import type { EntryDiff } from '../../../core/contract/views.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { session } from '../../data/session.ts'
import { useStore } from '../../data/store.ts'
import { usePointInTime } from '../../data/point-in-time.ts'
import {
  rebasedBaseline,
  changedSince,
  combined,
  draftName,
  initialText,
  partOf,
  type Draft,
  type Edits,
  type Submission,
  unsentKeys,
  withoutSecrets,
} from './edits.ts'
import type { IsSecret } from './secrets.ts'
import { newIdempotencyKey } from '../requests/send-request.ts'
import { inContextOf, type TypedText } from './typed-value.ts'
import type { BaseVersion } from './base-version.tsx'

export interface Editing {
  readonly edits: Edits
  readonly unsent: readonly string[]
  readonly dropped: Draft['dropped']
  /** Concurrent changes to the edited keys. */
  readonly concurrentChanges: readonly EntryDiff[]
  readonly submission: Submission
  setMessage(message: string): void
  /** Undefined ends the key's edit. A new text keeps the choice to seal it. */
  edit(key: string, text: TypedText | null | undefined): void
  /** Sets these edits, and accepts the current values of their keys as the baseline. */
  rebase(edits: Edits): void
  /** The last discarded edit of each key. */
  readonly discarded: Edits
  /** Ends the edits of these keys, and keeps them for `restore`. */
  discard(keys: readonly string[]): void
  /** Restores the discarded edits. Newer edits of the same keys become the discarded ones. */
  restore(): void
  forgetDiscarded(): void
  forget(): void
}

const NONE: Draft = { edits: {}, begun: {}, dropped: [] }

export function useCanEdit(): boolean {
  const { seq } = usePointInTime()
  return useStore(session)?.role === 'admin' && seq === undefined
}

/** A reload discards the edits of possible secrets, so the browser asks first. */
function useUnloadPrompt(isNeeded: boolean): void {
  useLayoutEffect(() => {
    if (!isNeeded) return undefined
    const prompt = (event: Event): void => event.preventDefault()
    window.addEventListener('beforeunload', prompt)
    return () => window.removeEventListener('beforeunload', prompt)
  }, [isNeeded])
}

/** Tracks the user's edits, each with the value that the user saw at its start. The edits survive navigation. */
export function useEdits({ set: { path, items }, from, isLoaded }: BaseVersion, isSecret: IsSecret): Editing {
  const [kept = NONE, keep] = useStoredDraft<Draft>(draftName(path))
  const [discarded = NONE, keepDiscarded] = useStoredDraft<Draft>(`discarded${path}`)
  const current = usePointInTime().seq === undefined ? kept : NONE
  const { begun: stored, dropped, submission = {} } = current
  const edits: Edits = Object.fromEntries(
    Object.entries(current.edits).map(([key, text]) => [key, text && inContextOf(key, text, isSecret(key))]),
  )
  // JSON omits undefined, which marks a key that did not exist.
  const baseline = Object.fromEntries(
    Object.keys(edits).map(key => [key, Object.hasOwn(stored, key) ? stored[key] : undefined]),
  )
  const set = (next: Pick<Draft, 'edits' | 'begun'>, changed: Submission = {}): void => {
    const draft = {
      ...next,
      dropped: dropped.filter(key => !Object.hasOwn(next.edits, key)),
      submission: { idempotencyKey: newIdempotencyKey(), ...submission, ...changed },
    }
    keep(Object.keys(next.edits).length === 0 ? undefined : draft, withoutSecrets(draft, isSecret))
  }
  const setDiscarded = (draft: Draft): void =>
    keepDiscarded(Object.keys(draft.edits).length === 0 ? undefined : draft, withoutSecrets(draft, isSecret))
  // A Schema or another user may seal a key after it was typed.
  const secrets = JSON.stringify(Object.keys({ ...edits, ...discarded.edits }).filter(isSecret))
  useLayoutEffect(() => {
    if (Object.keys(edits).length > 0) set(current)
    if (Object.keys(discarded.edits).length > 0) setDiscarded(discarded)
  }, [secrets])
  // The entries shown before the user chose another base version.
  const shown = useRef({ from, items })
  useLayoutEffect(() => {
    if (!isLoaded) return
    const { from: fromBefore, items: before } = shown.current
    shown.current = { from, items }
    if (from === undefined || from === fromBefore || Object.keys(edits).length === 0) return
    set({ edits, begun: rebasedBaseline(baseline, before, items) })
  }, [from, items, isLoaded])
  const currentValueOf = (key: string): unknown => items.find(one => one.key === key)?.value
  // A field that was only opened must not replace a discarded edit.
  const isTouched = (key: string): boolean =>
    edits[key]?.seal !== undefined || edits[key]?.text !== initialText(baseline[key]).text
  const touched = (keys: readonly string[]): Draft =>
    partOf(current, key => keys.includes(key) && isTouched(key))
  useUnloadPrompt(withoutSecrets(touched(Object.keys(edits)), isSecret).dropped.length > 0)
  return {
    edits,
    unsent: unsentKeys(current),
    dropped,
    concurrentChanges: isLoaded ? changedSince(baseline, items) : [],
    submission,
    setMessage: message => set(current, { message }),
    edit(key, text) {
      const { [key]: _, ...others } = edits
      const { [key]: seen, ...seenOfOthers } = baseline
      if (text === undefined) return set({ edits: others, begun: seenOfOthers })
      const before = Object.hasOwn(baseline, key) ? seen : currentValueOf(key)
      const mark = text?.text !== edits[key]?.text && { isUnchecked: text?.text !== initialText(before).text }
      set({
        edits: { ...edits, [key]: text && { ...edits[key], ...text, ...mark } },
        begun: { ...seenOfOthers, [key]: before },
      })
    },
    rebase(next) {
      const seen = Object.fromEntries(Object.keys(next).map(key => [key, currentValueOf(key)]))
      set({ edits: { ...edits, ...next }, begun: { ...baseline, ...seen } })
    },
    discarded: discarded.edits,
    discard(keys) {
      setDiscarded(combined(discarded, touched(keys)))
      set(partOf(current, key => !keys.includes(key)))
    },
    restore() {
      setDiscarded(touched(Object.keys(discarded.edits)))
      set(combined(current, discarded))
    },
    forgetDiscarded: () => setDiscarded(NONE),
    forget: () => set(NONE),
  }
}
