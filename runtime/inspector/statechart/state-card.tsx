import { refText } from '../../../actors/vocabulary/chart-parts.ts'
import type { StateConfig } from '../../../actors/vocabulary/chart.ts'
import { type Options, stateAt, type Way } from '../../core/drawing/chart-ways.ts'

interface StateCardProps {
  readonly chart: StateConfig
  /** Empty for the root; undefined while no state is pointed at. */
  readonly path: string | undefined
  readonly out: readonly Way[]
  readonly options: Options | undefined
}

/** One state in words: what it is for, what it does, and every way out of it. */
export function StateCard({ chart, path, out, options }: StateCardProps) {
  const state = path === undefined ? undefined : stateAt(chart, path)
  const does = [state?.entry ?? []].flat().map(refText)
  return (
    <div class="state-card" id="state-card">
      {state === undefined ? (
        <p class="quiet">
          The straight line is the normal path. Hover over a state, or focus it with Tab, to see its
          transitions.
        </p>
      ) : (
        <div>
          <p>
            <strong>{path === '' ? 'any state' : path}</strong>
            {state.description !== undefined &&
              `: ${state.description.replaceAll('`', '').replace(/[^.]$/, '$&.')}`}
            {state.type === 'final' && <span class="quiet"> (final state)</span>}
            {does.length > 0 && <span class="quiet"> On entry: {does.join(', ')}.</span>}
          </p>
          <ul>
            {out.map(({ id, to, when }) => (
              <li key={id}>
                → <strong>{to}</strong>{' '}
                {when
                  .map(text => withLength(text, options) || (out.length > 1 ? 'otherwise' : 'immediately'))
                  .join(', ')}
              </li>
            ))}
          </ul>
        </div>
      )}
    </div>
  )
}

/** `after bake` with what the option says: `after bake (10m)`. */
function withLength(text: string, options: Options = {}): string {
  return text.replace(/^after (\S+)/, (whole, name: string) =>
    typeof options[name] === 'string' ? `${whole} (${options[name]})` : whole,
  )
}
