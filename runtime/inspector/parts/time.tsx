import { useEffect, useState } from 'preact/hooks'
import { usePointInTime } from '../data/point-in-time.ts'
import { clockTime, formatDateTime, formatRemaining, formatSpan } from './format-text.ts'

/** Shows both the time of day and the relative time. */
export function Time({ at }: { readonly at: string | undefined }) {
  const now = useNow(10_000)
  const { seq } = usePointInTime()
  if (at === undefined) return <span class="quiet">never</span>
  const ms = now - Date.parse(at)
  // In a historical view, a future time may have passed by now, so show only the time of day.
  const distance =
    ms >= 0 ? `(${formatSpan(ms)} ago)` : seq === undefined ? `(in ${formatRemaining(ms)})` : ''
  return (
    <time dateTime={at} title={formatDateTime(at)}>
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
    <time dateTime={at} title={formatDateTime(at)}>
      {ms >= 0 ? `${formatSpan(ms)} ago` : `in ${formatRemaining(ms)}`}
    </time>
  )
}

/** Returns the current time and re-renders periodically, except in a hidden tab. */
export function useNow(everyMs: number): number {
  const [, setSeen] = useState(0)
  useEffect(() => {
    const timer = window.setInterval(() => {
      if (!document.hidden) setSeen(Date.now())
    }, everyMs)
    return () => window.clearInterval(timer)
  }, [everyMs])
  // Read the clock on every render, so that data newer than the last tick does not appear to be in the future.
  return Date.now()
}
