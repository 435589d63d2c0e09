import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { StandingCounts } from '../../../core/contract/course-views.ts'
import { type Standing, STANDINGS } from '../../../core/contract/standing.ts'
import { displayName } from '../../../core/contract/display-name.ts'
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
  refused: look(displayName('refused'), 'diamond', 'ill', 'a process or the agent rejected the revision'),
  gone: look(`process ${displayName('gone')}`, 'diamond', 'ill', 'an expected process is not running'),
  offline: look('offline', 'triangle', 'ill', 'the node is unreachable'),
  stale: look('process stale', 'triangle', 'doubt', 'a process is not receiving changes'),
  suspect: look('suspect', 'triangle', 'doubt', 'the node has not responded recently'),
  offered: look(
    displayName('offered'),
    'frame',
    'offered',
    'the rollout has reached the node, and the agent has not staged the revision yet',
  ),
  stored: look(displayName('stored'), 'half', 'stored', 'the revision is on disk and not active yet'),
  'has it': look(
    displayName('has it'),
    'square',
    'has',
    'the agent serves the revision, and no process has acknowledged it',
  ),
  applied: look('applied', 'circle', 'done', 'the processes on the node acknowledged the revision'),
  alive: look('alive', 'frame', 'done', 'the node is not in any group'),
  'not offered yet': look(
    displayName('not offered yet'),
    'dot',
    'idle',
    'the rollout has not reached the node yet',
  ),
  draining: look('draining', 'frame', 'idle', 'the node keeps its revision, and rollouts skip it'),
  absent: look(
    'absent',
    'triangle',
    'idle',
    'the node left or has been offline too long, and rollouts skip it',
  ),
  left: look('left', 'triangle', 'idle', 'the agent shut down gracefully'),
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
