import type { RunningView } from '../../../control/views.ts'
import { namesText } from '../../parts/words.ts'
import type { Start } from './use-start.ts'

interface StartChoiceProps {
  readonly start: Start
  readonly declared: number
}

/** Where groups run something else than what is declared: which entries these are, and a change starts from. */
export function StartChoice({ start, declared }: StartChoiceProps) {
  const { choices, version, isUnclear, choose } = start
  if (choices.length === 0) return null
  const textOf = ({ version: one, groups }: RunningView): string =>
    [
      `version ${one}`,
      one === declared ? ', declared' : '',
      groups.length > 0 ? `: ${namesText(groups)}` : '',
    ].join('')
  return (
    <p class="fields">
      <label>
        A change starts from{' '}
        <select
          value={isUnclear ? '' : String(version)}
          onChange={({ currentTarget: { value } }) => choose(value === '' ? undefined : Number(value))}
        >
          {isUnclear && <option value="">choose a version</option>}
          {choices.map(one => (
            <option key={one.version} value={String(one.version)}>
              {textOf(one)}
            </option>
          ))}
        </select>
      </label>
    </p>
  )
}
