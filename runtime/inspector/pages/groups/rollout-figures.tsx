import type { RolloutEvidence } from '../../../core/contract/rollout-evidence.ts'
import { plural } from '../../parts/format-text.ts'

interface WaveBarProps {
  readonly nodes: RolloutEvidence['nodes']
  /** The number of nodes after each wave. A finished rollout has only those that it reached, and the rest. */
  readonly sizes: readonly number[] | undefined
}

/** More labels would not fit a phone. */
const LABELS_MAX = 8

/** One segment for each wave that adds nodes. The waves that have the change are filled. */
export function WaveBar({ nodes: { reached, total }, sizes = [reached, total] }: WaveBarProps) {
  const ends = [...new Set(sizes)].filter(size => size > 0)
  const label = `Waves up to ${ends.join(', ')} nodes. The change has reached ${plural(reached, 'node')}.`
  return (
    <div class="wave-bar" role="img" aria-label={label}>
      {ends.map((size, at) => (
        <span
          key={size}
          class={size <= reached ? 'reached' : undefined}
          style={{ flexGrow: size - (ends[at - 1] ?? 0) }}
        >
          {(ends.length <= LABELS_MAX || size === reached || size === total) && size.toLocaleString()}
        </span>
      ))}
    </div>
  )
}

export function RequestTable({ of }: { readonly of: NonNullable<RolloutEvidence['requests']> }) {
  const rows = [
    ['With the change', of.changed],
    ['Without it', of.unchanged],
  ] as const
  return (
    <table class="request-table" aria-label="Sampled requests">
      <thead>
        <tr>
          <th scope="col">Sample</th>
          <th scope="col">Requests</th>
          <th scope="col">Failed</th>
        </tr>
      </thead>
      <tbody>
        {rows.map(
          ([title, { total, failed }]) =>
            total > 0 && (
              <tr key={title}>
                <th scope="row">{title}</th>
                <td>{total.toLocaleString()}</td>
                <td>{percentText(failed / total)}</td>
              </tr>
            ),
        )}
      </tbody>
    </table>
  )
}

/** A single failure never rounds to 0%. */
function percentText(share: number): string {
  if (share > 0 && share < 0.001) return '<0.1%'
  return `${Number((100 * share).toFixed(share < 0.1 ? 1 : 0))}%`
}
