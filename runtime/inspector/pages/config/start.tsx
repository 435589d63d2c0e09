import { useState } from 'preact/hooks'
import type { GroupView, RunningView } from '../../../control/views.ts'
import { useAll } from '../../app/list.ts'
import { useResource } from '../../data/resource.ts'
import { namesText } from '../../parts/words.ts'
import type { SetPage } from './set-page.ts'
import { standingVersions } from './standing-versions.ts'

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

/** Follows what the groups of a path run, where that is not what is declared. */
export function useStart(declared: SetPage): Start {
  const { path, running } = declared
  const groups = useAll<GroupView>(running === undefined ? undefined : '/groups')
  const [chosen, choose] = useState<{ readonly version: number; readonly declared: number }>()
  const standing = standingVersions(declared, groups.data?.items ?? [])
  // Somebody else declared another one since: then it is to be chosen again.
  const from = chosen?.declared === declared.version ? chosen.version : undefined
  const isUnclear = running !== undefined && standing.length > 1 && from === undefined
  const isKnown = running === undefined || groups.data?.next === null
  const version = from ?? (isKnown && standing.length === 1 ? standing[0]?.version : undefined)
  const isOther = version !== undefined && version !== declared.version
  const then = useResource<SetPage>(isOther ? `/config${path}/?version=${version}&limit=1000` : undefined)
  const isThere = isKnown && (!isOther || then.data !== undefined)
  const isDeclaredStanding = standing.some(one => one.version === declared.version)
  const choices = isDeclaredStanding ? standing : [{ version: declared.version, groups: [] }, ...standing]
  const { items, next } = then.data ?? declared
  return {
    set: { ...declared, items, next },
    version: version ?? declared.version,
    from,
    isThere,
    choices: running !== undefined && isKnown && choices.length > 1 ? choices : [],
    isUnclear,
    unless: isUnclear
      ? 'groups run different versions: choose the one that it starts from'
      : isThere
        ? undefined
        : ((groups.problem ?? then.problem)?.message ?? 'central is asked what the groups run'),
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
