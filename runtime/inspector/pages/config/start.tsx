import { useState } from 'preact/hooks'
import type { RunningView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { namesText } from '../../parts/words.ts'
import type { SetPage } from './set-page.ts'

/** What a change starts from. */
export interface Start {
  /** With the entries of that version. Its own version is the declared one, which a change must not pass over. */
  readonly set: SetPage
  readonly version: number
  /** The same when somebody chose it: central is told then. */
  readonly from: number | undefined
  /** Whether its entries have arrived; until then those that are declared stand there. */
  readonly isThere: boolean
  /** Where there is more than one to start from. */
  readonly choices: readonly RunningView[]
  /** Whether somebody has to choose. */
  readonly isUnclear: boolean
  /** Why no change can start yet. */
  readonly unless: string | undefined
  choose(version: number | undefined): void
}

/** Central says which versions a change can start from, where groups do not run what is declared. */
export function useStart(declared: SetPage): Start {
  const { path, startsFrom = [] } = declared
  const [chosen, choose] = useState<{ readonly version: number; readonly declared: number }>()
  // Somebody else declared another one since: then it is to be chosen again.
  const from = chosen?.declared === declared.version ? chosen.version : undefined
  const isUnclear = startsFrom.length > 1 && from === undefined
  const version = from ?? (startsFrom.length === 1 ? startsFrom[0]?.version : undefined)
  const isOther = version !== undefined && version !== declared.version
  const then = useResource<SetPage>(isOther ? `/config${path}/?version=${version}&limit=1000` : undefined)
  const isThere = !isOther || then.data !== undefined
  const hasDeclared = startsFrom.some(one => one.version === declared.version)
  const choices = hasDeclared ? startsFrom : [{ version: declared.version, groups: [] }, ...startsFrom]
  const { items, next } = then.data ?? declared
  return {
    set: { ...declared, items, next },
    version: version ?? declared.version,
    from,
    isThere,
    choices: choices.length > 1 ? choices : [],
    isUnclear,
    unless: isUnclear
      ? 'groups run different versions, so choose a base version'
      : isThere
        ? undefined
        : (then.problem?.message ?? 'the running version is still loading'),
    choose: one => choose(one === undefined ? undefined : { version: one, declared: declared.version }),
  }
}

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
      one === declared ? ' (latest)' : '',
      groups.length > 0 ? `: ${namesText(groups)}` : '',
    ].join('')
  return (
    <p class="fields">
      <label>
        Base version{' '}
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
