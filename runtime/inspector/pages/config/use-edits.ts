import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { EntryDiff } from '../../../control/views.ts'
import { type Begun, begunFrom, changedSince, type Edits } from './edits.ts'
import type { TypedText } from './typed-value.ts'
import type { Start } from './start.tsx'

export interface Editing {
  readonly edits: Edits
  /** What others changed of the same keys meanwhile. */
  readonly meanwhile: readonly EntryDiff[]
  /** Undefined takes the edit of a key back. */
  edit(key: string, text: TypedText | null | undefined): void
  /** Goes on from the values that are there now. */
  acceptMeanwhile(): void
  forget(): void
}

const NONE = { edits: {}, begun: {} } as const

/** What somebody types, each key with the value that they saw when they began. */
export function useEdits({ set: { items }, from, isThere }: Start): Editing {
  const [{ edits, begun }, set] = useState<{ readonly edits: Edits; readonly begun: Begun }>(NONE)
  // A browser may keep a page that is left as it is, for going back, and there could be a secret in it.
  useEffect(() => {
    const forget = (): void => set(NONE)
    window.addEventListener('pagehide', forget)
    return () => window.removeEventListener('pagehide', forget)
  }, [])
  // What stood there before somebody chose another version.
  const shown = useRef({ from, items })
  useLayoutEffect(() => {
    if (!isThere) return
    const { from: fromBefore, items: before } = shown.current
    shown.current = { from, items }
    if (from === undefined || from === fromBefore) return
    set(now => ({ ...now, begun: begunFrom(now.begun, before, items) }))
  }, [from, items, isThere])
  const nowAt = (key: string): unknown => items.find(one => one.key === key)?.value
  return {
    edits,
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
