import type { Plan } from '../../../core/planner/plan.ts'
import type { StepView } from '../../../core/contract/views.ts'
import { plural } from '../../parts/format-text.ts'

const BOX = { width: 260, height: 34 } as const
const ROW = 50
const GAP = 140
/** Maximum number of boxes per column. The tables show the rest. */
const ROWS_MAX = 20

interface PlanGraphProps {
  readonly plan: Pick<Plan, 'heads' | 'groups'>
  readonly steps: readonly StepView[]
}

/** Draws a plan as a graph from the changed ConfigSets to the steps that roll them out. */
export function PlanGraph({ plan: { heads, groups }, steps }: PlanGraphProps) {
  const sets = heads.slice(0, ROWS_MAX)
  const shown = steps.slice(0, ROWS_MAX)
  if (sets.length === 0 || shown.length === 0) return null
  const edges = groups.flatMap(({ group, touched }) => {
    const to = shown.findIndex(({ target }) => target === `group/${group}`)
    const from = touched.map(path => sets.findIndex(one => one.path === path))
    return to === -1 ? [] : from.filter(index => index !== -1).map(index => ({ from: index, to }))
  })
  const [width, height] = [2 * BOX.width + GAP + 4, Math.max(sets.length, shown.length) * ROW]
  const hidden = heads.length + steps.length - sets.length - shown.length
  const label = `Plan: ${plural(heads.length, 'ConfigSet')}, ${plural(steps.length, 'step')}`
  return (
    <div class="scrolling" tabIndex={0} role="group" aria-label="Plan graph">
      <svg
        class="statechart"
        {...{ width, height }}
        viewBox={`0 0 ${width} ${height}`}
        role="img"
        aria-label={label}
      >
        {edges.map(({ from, to }) => (
          <path key={`${from} ${to}`} class="arc" d={curve(from, to)} />
        ))}
        {sets.map(({ path, version, digest }, row) => (
          <Box
            key={path}
            x={2}
            row={row}
            text={`${path} ${digest === null ? 'deleted' : `version ${version}`}`}
          />
        ))}
        {shown.map(({ id, kind, target, state }, row) => (
          <Box
            key={id}
            x={BOX.width + GAP + 2}
            row={row}
            text={`${kind} ${target.replace(/^group\//, '')}: ${state}`}
            isActive={state === 'running'}
          />
        ))}
      </svg>
      {hidden > 0 && <p class="quiet">The graph omits {plural(hidden, 'item')}. The full plan is below.</p>}
    </div>
  )
}

interface BoxProps {
  readonly x: number
  readonly row: number
  readonly text: string
  readonly isActive?: boolean
}

function Box({ x, row, text, isActive = false }: BoxProps) {
  const y = row * ROW + 6
  return (
    <g class={isActive ? 'state lit' : 'state'}>
      <title>{text}</title>
      <rect {...BOX} x={x} y={y} rx="8" />
      <text x={x + BOX.width / 2} y={y + BOX.height / 2 + 4}>
        {shortened(text)}
      </text>
    </g>
  )
}

/** The end of a long path is more informative than its start. */
function shortened(text: string): string {
  return text.length > 38 ? `…${text.slice(-37)}` : text
}

function curve(from: number, to: number): string {
  const [x, end] = [BOX.width + 2, BOX.width + GAP + 2]
  const [y, endY] = [from, to].map(row => row * ROW + 6 + BOX.height / 2)
  const middle = (x + end) / 2
  return `M${x} ${y} C${middle} ${y} ${middle} ${endY} ${end} ${endY}`
}
