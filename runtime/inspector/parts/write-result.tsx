// What the user sees of a write until central has answered it.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Problem, problemOf } from '../data/api.ts'
import { isUnreachable } from '../data/live.ts'
import { createStore, useStore } from '../data/store.ts'
import { useAttempt } from './panel.tsx'

const UNKNOWN =
  'central has not answered, and may still make the change. Check the result before you try again.'

/** Like `useAttempt`, for a write. The notice also shows its progress, and never reports a lost answer as a failure. */
export function useWrite(): readonly [
  notice: ComponentChildren,
  attempt: (act: () => Promise<unknown>) => Promise<void>,
  isInProgress: boolean,
] {
  const [notice, attempt] = useAttempt()
  const [isInProgress, setInProgress] = useState(false)
  const isSilent = useStore(isUnreachable)
  const write = async (act: () => Promise<unknown>): Promise<void> => {
    setInProgress(true)
    await attempt(() =>
      act().catch((thrown: unknown) => {
        throw problemOf(thrown).isUnanswered
          ? new Problem(0, { detail: `The result is unknown: ${UNKNOWN}` })
          : thrown
      }),
    )
    setInProgress(false)
  }
  const progress = (
    <p class={isSilent ? 'note warn' : 'quiet'} role="status">
      Waiting for central… {isSilent && 'It does not answer, so the result is unknown.'}
    </p>
  )
  return [isInProgress ? progress : notice, write, isInProgress]
}

/** The state of each write whose dialog was closed before the answer, by title. */
const leftWrites = createStore<ReadonlyMap<string, string>>(new Map())

/** Reports a write in a banner, because closing its dialog does not stop it. */
export async function followWrite(title: string, answer: Promise<unknown>): Promise<void> {
  const show = (state: string): void => leftWrites.set(new Map([...leftWrites.get(), [title, state]]))
  show(`the result is unknown, because ${UNKNOWN}`)
  try {
    await answer
    show('central accepted the request.')
  } catch (thrown) {
    const { isUnanswered, message } = problemOf(thrown)
    if (!isUnanswered) show(`the request failed: ${message}`)
  }
}

export function LeftWriteBanners() {
  const writes = [...useStore(leftWrites)]
  return writes.map(([title, state]) => (
    <p key={title} class="banner" role="status">
      {title}: {state}{' '}
      <button type="button" onClick={() => leftWrites.set(new Map(writes.filter(([one]) => one !== title)))}>
        Dismiss
      </button>
    </p>
  ))
}
