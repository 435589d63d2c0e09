import { useEffect, useState } from 'preact/hooks'
import { useMoment } from '../data/moment.ts'
import { clockTime, fullText, span } from './words.ts'

/** A moment as a time of day, and how long ago: one alone is never enough. */
export function Time({ at }: { readonly at: string | undefined }) {
  const now = useNow(10_000)
  const { seq } = useMoment()
  if (at === undefined) return <span class="quiet">never</span>
  const ms = now - Date.parse(at)
  // What a page of the past awaited may be over by now: only the time of day is true of it.
  const distance = ms >= 0 ? `(${span(ms)} ago)` : seq === undefined ? `(in ${span(ms)})` : ''
  return (
    <time dateTime={at} title={fullText(at)}>
      {clockTime(at)} <span class="quiet">{distance}</span>
    </time>
  )
}

/** A time in a table or list: `3m ago` or `in 2d`, with the full time in a tooltip. */
export function Age({ at }: { readonly at: string | undefined }) {
  const now = useNow(10_000)
  if (at === undefined) return <span class="quiet">never</span>
  const ms = now - Date.parse(at)
  return (
    <time dateTime={at} title={fullText(at)}>
      {ms >= 0 ? `${span(ms)} ago` : `in ${span(ms)}`}
    </time>
  )
}

/** The wall clock, again every so often; a hidden tab does not look at it. */
export function useNow(everyMs: number): number {
  const [, setSeen] = useState(0)
  useEffect(() => {
    const timer = window.setInterval(() => {
      if (!document.hidden) setSeen(Date.now())
    }, everyMs)
    return () => window.clearInterval(timer)
  }, [everyMs])
  // What is new was drawn since the last look, and is no future.
  return Date.now()
}
