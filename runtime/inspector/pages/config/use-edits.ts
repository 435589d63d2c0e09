import { useLayoutEffect, useRef } from 'preact/hooks'
import type { EntryDiff } from '../../../core/contract/views.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { usePointInTime } from '../../data/point-in-time.ts'
import { rebasedBaseline, changedSince, type Draft, type Edits, withoutSecrets } from './edits.ts'
import type { IsSecret } from './secrets.ts'
import type { TypedText } from './typed-value.ts'
import type { BaseVersion } from './base-version.tsx'

export interface Editing {
  readonly edits: Edits
  readonly dropped: Draft['dropped']
  /** Concurrent changes to the edited keys. */
  readonly concurrentChanges: readonly EntryDiff[]
  /** Undefined discards the key's edit. */
  edit(key: string, text: TypedText | null | undefined): void
  /** Accepts the current values as the baseline. */
  acceptConcurrentChanges(): void
  forget(): void
}

const NONE: Draft = { edits: {}, begun: {}, dropped: [] }

/** Returns the name of a ConfigSet's stored draft. */
export function draftName(path: string): string {
  return `edits${path}`
}

/** Tracks the user's edits, each with the value that the user saw at its start. The edits survive navigation. */
export function useEdits({ set: { path, items }, from, isLoaded }: BaseVersion, isSecret: IsSecret): Editing {
  const [kept = NONE, keep] = useStoredDraft<Draft>(draftName(path))
  const { edits, begun: stored, dropped } = usePointInTime().seq === undefined ? kept : NONE
  // JSON omits undefined, which marks a key that did not exist.
  const baseline = Object.fromEntries(
    Object.keys(edits).map(key => [key, Object.hasOwn(stored, key) ? stored[key] : undefined]),
  )
  const set = (next: Pick<Draft, 'edits' | 'begun'>): void => {
    const draft = { ...next, dropped: dropped.filter(key => !Object.hasOwn(next.edits, key)) }
    keep(Object.keys(next.edits).length === 0 ? undefined : draft, withoutSecrets(draft, isSecret))
  }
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
  return {
    edits,
    dropped,
    concurrentChanges: isLoaded ? changedSince(baseline, items) : [],
    edit(key, text) {
      const { [key]: _, ...others } = edits
      const { [key]: seen, ...seenOfOthers } = baseline
      if (text === undefined) return set({ edits: others, begun: seenOfOthers })
      const before = Object.hasOwn(baseline, key) ? seen : currentValueOf(key)
      set({ edits: { ...others, [key]: text }, begun: { ...seenOfOthers, [key]: before } })
    },
    acceptConcurrentChanges: () =>
      set({ edits, begun: Object.fromEntries(Object.keys(edits).map(key => [key, currentValueOf(key)])) }),
    forget: () => set(NONE),
  }
}
