import { refText } from '../../../actors/vocabulary/statechart-parts.ts'
import type { StateConfig } from '../../../actors/vocabulary/statechart.ts'
import { type Options, stateAt, type Arc } from '../../core/drawing/statechart-arcs.ts'

interface StateCardProps {
  readonly chart: StateConfig
  /** Empty for the root. Undefined if no state is hovered or focused. */
  readonly path: string | undefined
  readonly out: readonly Arc[]
  readonly options: Options | undefined
}

/** Describes one state: its purpose, entry actions and outgoing transitions. */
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

/** Appends the option's value to a delay: `after bake` becomes `after bake (10m)`. */
function withLength(text: string, options: Options = {}): string {
  return text.replace(/^after (\S+)/, (whole, name: string) =>
    typeof options[name] === 'string' ? `${whole} (${options[name]})` : whole,
  )
}
