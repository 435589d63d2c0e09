import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { StandingCounts } from '../../../control/course-views.ts'
import { type Standing, STANDINGS } from '../../../control/standing.ts'
import '../../styles/rollout.css'

type Form = 'diamond' | 'triangle' | 'frame' | 'half' | 'square' | 'circle' | 'dot'

interface Look {
  readonly words: string
  /** Each standing has a form beside its colour. */
  readonly form: Form
  /** The class that gives the colour. */
  readonly paint: string
  readonly means: string
}

const look = (words: string, form: Form, paint: string, means: string): Look => ({
  words,
  form,
  paint,
  means,
})

export const LOOKS: Readonly<Record<Standing, Look>> = {
  refused: look('refused', 'diamond', 'ill', 'a program or the agent said no'),
  gone: look('program gone', 'diamond', 'ill', 'a program that should run there does not'),
  offline: look('offline', 'triangle', 'ill', 'central does not hear from it'),
  stale: look('program stale', 'triangle', 'doubt', 'a program there hears of no change'),
  suspect: look('suspect', 'triangle', 'doubt', 'central has not heard from it lately'),
  offered: look('offered', 'frame', 'offered', 'its turn has come; it has not stored it yet'),
  stored: look('stored', 'half', 'stored', 'on its disk, not served yet'),
  'has it': look('has it', 'square', 'has', 'the agent serves it; no program has said that it applied it'),
  applied: look('applied', 'circle', 'done', 'a program said that it applied it'),
  alive: look('alive', 'frame', 'done', 'it is in no group'),
  'not offered yet': look('not offered yet', 'dot', 'idle', 'it keeps what it has until its turn'),
  draining: look('draining', 'frame', 'idle', 'it keeps what it has, and is not counted'),
  absent: look('absent', 'triangle', 'idle', 'away for long, and not waited for'),
  left: look('left', 'triangle', 'idle', 'its agent said farewell'),
}

/** The outline of each form in a cell of 10 by 10, from the cell's corner. */
export const OUTLINES: Readonly<Record<Form, string>> = {
  diamond: 'm5-.6 5.600 5.600-5.600 5.600-5.600-5.600z',
  triangle: 'm5 0 5 9.500h-10z',
  frame: 'm1 1h8v8h-8zm1.500 1.500v5h5v-5z',
  half: 'm1 1h8v8h-8zm1.500 1.500v2.500h5v-2.500z',
  square: 'm1 1h8v8h-8z',
  circle: 'm1 5a4 4 0 1 0 8 0a4 4 0 1 0-8 0z',
  dot: 'm3 3h4v4h-4z',
}

export function Mark({ is }: { readonly is: Standing }) {
  const { form, paint } = LOOKS[is]
  return (
    <svg class={`standing-mark paint-${paint}`} viewBox="-1 -1 12 12" aria-hidden="true">
      <path d={`M0 0${OUTLINES[form]}`} />
    </svg>
  )
}

/** A standing in form and words, with how many nodes have it. */
export function StandingTag({ is, count }: { readonly is: Standing; readonly count?: number }) {
  return (
    <span class="standing" title={LOOKS[is].means}>
      <Mark is={is} />
      {count === undefined ? '' : `${count.toLocaleString()} `}
      {LOOKS[is].words}
    </span>
  )
}

/** The most urgent first. */
export function Counts({ of }: { readonly of: StandingCounts }) {
  return (
    <span class="standings">
      {STANDINGS.map(is => of[is] !== undefined && <StandingTag key={is} is={is} count={of[is]} />)}
    </span>
  )
}

/** The width of an element in pixels, for what is laid out by script. */
export function useWidth<Of extends Element>() {
  const ref = useRef<Of>(null)
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    if (ref.current === null) return undefined
    setWidth(ref.current.clientWidth)
    const observer = new ResizeObserver(([entry]) => setWidth(Math.round(entry?.contentRect.width ?? 0)))
    observer.observe(ref.current)
    return () => observer.disconnect()
  }, [])
  return [ref, width] as const
}
