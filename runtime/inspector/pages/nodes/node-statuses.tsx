import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { NodeStatusCounts } from '../../../core/contract/timeline-views.ts'
import {
  type NodeRolloutStatus,
  NODE_ROLLOUT_STATUSES,
  overallStatus,
} from '../../../core/contract/node-status.ts'
import { displayName } from '../../../core/contract/display-name.ts'
import type { NodeView } from '../../../core/contract/views.ts'
import '../../styles/rollout.css'

type MarkShape = 'diamond' | 'triangle' | 'frame' | 'half' | 'square' | 'circle' | 'dot'

interface StatusStyle {
  readonly label: string
  /** Each status has a shape in addition to its color. */
  readonly shape: MarkShape
  /** The CSS class for the color. */
  readonly colorClass: string
  readonly description: string
}

const statusStyle = (
  label: string,
  shape: MarkShape,
  colorClass: string,
  description: string,
): StatusStyle => ({
  label,
  shape,
  colorClass,
  description,
})

export const STATUS_STYLES: Readonly<Record<NodeRolloutStatus, StatusStyle>> = {
  refused: statusStyle(
    displayName('refused'),
    'diamond',
    'ill',
    'a process or the agent rejected the revision',
  ),
  harmed: statusStyle('harmed', 'diamond', 'ill', 'the node has applied a change that harms it'),
  unhealthy: statusStyle('process unhealthy', 'triangle', 'ill', 'a process fails its health check'),
  gone: statusStyle(`process ${displayName('gone')}`, 'diamond', 'ill', 'an expected process is not running'),
  offline: statusStyle('offline', 'triangle', 'ill', 'the node is unreachable'),
  stale: statusStyle('process stale', 'triangle', 'doubt', 'a process is not receiving changes'),
  suspect: statusStyle('suspect', 'triangle', 'doubt', 'the node has not responded recently'),
  offered: statusStyle(
    displayName('offered'),
    'frame',
    'offered',
    'the rollout has reached the node, and the agent has not staged the revision yet',
  ),
  stored: statusStyle(displayName('stored'), 'half', 'stored', 'the revision is on disk and not active yet'),
  'has it': statusStyle(
    displayName('has it'),
    'square',
    'has',
    'the agent serves the revision, and no process has acknowledged it',
  ),
  applied: statusStyle('applied', 'circle', 'done', 'the processes on the node acknowledged the revision'),
  alive: statusStyle('alive', 'frame', 'done', 'the node is not in any group'),
  'not offered yet': statusStyle(
    displayName('not offered yet'),
    'dot',
    'idle',
    'the rollout has not reached the node yet',
  ),
  draining: statusStyle('draining', 'frame', 'idle', 'the node keeps its revision, and rollouts skip it'),
  absent: statusStyle(
    'absent',
    'triangle',
    'idle',
    'the node left or has been offline too long, and rollouts skip it',
  ),
  left: statusStyle('left', 'triangle', 'idle', 'the agent shut down gracefully'),
}

/** The outline of each shape in a 10 by 10 cell, relative to the cell's corner. */
export const OUTLINES: Readonly<Record<MarkShape, string>> = {
  diamond: 'm5-.6 5.600 5.600-5.600 5.600-5.600-5.600z',
  triangle: 'm5 0 5 9.500h-10z',
  frame: 'm1 1h8v8h-8zm1.500 1.500v5h5v-5z',
  half: 'm1 1h8v8h-8zm1.500 1.500v2.500h5v-2.500z',
  square: 'm1 1h8v8h-8z',
  circle: 'm1 5a4 4 0 1 0 8 0a4 4 0 1 0-8 0z',
  dot: 'm3 3h4v4h-4z',
}

export function StatusMark({ is }: { readonly is: NodeRolloutStatus }) {
  const { shape, colorClass } = STATUS_STYLES[is]
  return (
    <svg class={`standing-mark paint-${colorClass}`} viewBox="-1 -1 12 12" aria-hidden="true">
      <path d={`M0 0${OUTLINES[shape]}`} />
    </svg>
  )
}

/** A status as a shape and a label, with an optional node count. */
export function NodeStatusTag({ is, count }: { readonly is: NodeRolloutStatus; readonly count?: number }) {
  return (
    <span class="standing" title={STATUS_STYLES[is].description}>
      <StatusMark is={is} />
      {count === undefined ? '' : `${count.toLocaleString()} `}
      {STATUS_STYLES[is].label}
    </span>
  )
}

/** A node's status across its groups. A drained or absent node can also be offline. */
export function NodeStatus({ of }: { readonly of: NodeView }) {
  const is = overallStatus(of)
  return (
    <span class="standings">
      <NodeStatusTag is={is} />
      {of.liveness !== 'alive' && of.liveness !== is && <NodeStatusTag is={of.liveness} />}
    </span>
  )
}

/** Shows the count per status, most urgent first. */
export function Counts({ of }: { readonly of: NodeStatusCounts }) {
  return (
    <span class="standings">
      {NODE_ROLLOUT_STATUSES.map(
        is => of[is] !== undefined && <NodeStatusTag key={is} is={is} count={of[is]} />,
      )}
    </span>
  )
}

/** Returns an element's width in pixels, for scripted layout. */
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
