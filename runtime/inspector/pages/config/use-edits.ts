import { useLayoutEffect, useRef } from 'preact/hooks'
import type { EntryDiff } from '../../../core/contract/views.ts'
import { useKept } from '../../data/kept.ts'
import { useMoment } from '../../data/moment.ts'
import { begunFrom, changedSince, type Draft, type Edits, withoutSecrets } from './edits.ts'
import type { IsSecret } from './secrets.ts'
import type { TypedText } from './typed-value.ts'
import type { Start } from './start.tsx'

export interface Editing {
  readonly edits: Edits
  readonly dropped: Draft['dropped']
  /** What others changed of the same keys meanwhile. */
  readonly meanwhile: readonly EntryDiff[]
  /** Undefined takes the edit of a key back. */
  edit(key: string, text: TypedText | null | undefined): void
  /** Goes on from the values that are there now. */
  acceptMeanwhile(): void
  forget(): void
}

const NONE: Draft = { edits: {}, begun: {}, dropped: [] }

/** The name under which the edits of a ConfigSet are kept. */
export function draftName(path: string): string {
  return `edits${path}`
}

/** What somebody types, each key with the value that they saw when they began. It stays while they look elsewhere. */
export function useEdits({ set: { path, items }, from, isThere }: Start, isSecret: IsSecret): Editing {
  const [kept = NONE, keep] = useKept<Draft>(draftName(path))
  const { edits, begun: stored, dropped } = useMoment().seq === undefined ? kept : NONE
  // JSON leaves out that a key was not there.
  const begun = Object.fromEntries(
    Object.keys(edits).map(key => [key, Object.hasOwn(stored, key) ? stored[key] : undefined]),
  )
  const set = (next: Pick<Draft, 'edits' | 'begun'>): void => {
    const draft = { ...next, dropped: dropped.filter(key => !Object.hasOwn(next.edits, key)) }
    keep(Object.keys(next.edits).length === 0 ? undefined : draft, withoutSecrets(draft, isSecret))
  }
  // What stood there before somebody chose another version.
  const shown = useRef({ from, items })
  useLayoutEffect(() => {
    if (!isThere) return
    const { from: fromBefore, items: before } = shown.current
    shown.current = { from, items }
    if (from === undefined || from === fromBefore || Object.keys(edits).length === 0) return
    set({ edits, begun: begunFrom(begun, before, items) })
  }, [from, items, isThere])
  const nowAt = (key: string): unknown => items.find(one => one.key === key)?.value
  return {
    edits,
    dropped,
    meanwhile: isThere ? changedSince(begun, items) : [],
    edit(key, text) {
      const { [key]: _, ...others } = edits
      const { [key]: seen, ...seenOfOthers } = begun
      if (text === undefined) return set({ edits: others, begun: seenOfOthers })
      const before = Object.hasOwn(begun, key) ? seen : nowAt(key)
      set({ edits: { ...others, [key]: text }, begun: { ...seenOfOthers, [key]: before } })
    },
    acceptMeanwhile: () =>
      set({ edits, begun: Object.fromEntries(Object.keys(edits).map(key => [key, nowAt(key)])) }),
    forget: () => set(NONE),
  }
}
