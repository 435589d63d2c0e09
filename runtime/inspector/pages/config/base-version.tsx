import { useState } from 'preact/hooks'
import type { RunningView } from '../../../core/contract/views.ts'
import { versionText } from '../../../lib/text/version-text.ts'
import { namesText } from '../../parts/format-text.ts'
import { type SetPage, useSetPage } from './set-page.ts'
import { Select } from '../../parts/inputs.tsx'

/** The base version of a change. */
export interface BaseVersion {
  /**
   * The ConfigSet with the base version's entries. Its `version` is still the head, which the change uses for
   * compare-and-swap.
   */
  readonly set: SetPage
  readonly version: number
  /** The base version, if the user chose it. It is then sent to central. */
  readonly from: number | undefined
  /** Whether the base version's entries have loaded. Until then, `set` has the head's entries. */
  readonly isLoaded: boolean
  /** The possible base versions, if there are several. */
  readonly choices: readonly RunningView[]
  /** Whether the user must choose a base version. */
  readonly isAmbiguous: boolean
  /** Why no change is possible yet. */
  readonly disabledReason: string | undefined
  choose(version: number | undefined): void
}

/** If groups do not run the head, central lists the possible base versions. */
export function useBaseVersion(declared: SetPage): BaseVersion {
  const { path, startsFrom = [] } = declared
  const [chosen, choose] = useState<{ readonly version: number; readonly declared: number }>()
  // The choice is void if another user has created a new version since.
  const from = chosen?.declared === declared.version ? chosen.version : undefined
  const isAmbiguous = startsFrom.length > 1 && from === undefined
  const version = from ?? (startsFrom.length === 1 ? startsFrom[0]?.version : undefined)
  const isOther = version !== undefined && version !== declared.version
  const then = useSetPage(isOther ? path : undefined, version)
  const isLoaded = !isOther || then.data !== undefined
  const hasDeclared = startsFrom.some(one => one.version === declared.version)
  const choices = hasDeclared ? startsFrom : [{ version: declared.version, groups: [] }, ...startsFrom]
  const { items, next } = then.data ?? declared
  return {
    set: { ...declared, items, next },
    version: version ?? declared.version,
    from,
    isLoaded,
    choices: choices.length > 1 ? choices : [],
    isAmbiguous,
    disabledReason: isAmbiguous
      ? 'groups run different versions, so choose a base version'
      : isLoaded
        ? undefined
        : (then.problem?.message ?? 'the running version is still loading'),
    choose: one => choose(one === undefined ? undefined : { version: one, declared: declared.version }),
  }
}

interface BaseVersionChoiceProps {
  readonly start: BaseVersion
  readonly declared: number
}

/** Lets the user choose the base version if groups do not run the head. */
export function BaseVersionChoice({ start, declared }: BaseVersionChoiceProps) {
  const { choices, version, isAmbiguous, choose } = start
  if (choices.length === 0) return null
  const groupLabel = (group: string, base: number): string => {
    const { plus } = start.set.running?.find(one => one.version === base && one.groups.includes(group)) ?? {}
    return plus === undefined ? group : `${group} (runs ${versionText(base, plus)})`
  }
  const versionLabel = ({ version: one, groups }: RunningView): string =>
    [
      `version ${one}`,
      one === declared ? ' (latest)' : '',
      groups.length > 0 ? `: ${namesText(groups.map(group => groupLabel(group, one)))}` : '',
    ].join('')
  const versions = choices.map(one => [one.version, versionLabel(one)] as const)
  return (
    <p class="fields">
      <Select
        label="Base version"
        value={isAmbiguous ? '' : version}
        choices={isAmbiguous ? [['', 'choose a version'], ...versions] : versions}
        choose={value => choose(value === '' ? undefined : Number(value))}
      />
    </p>
  )
}
