// What views report about the request checks of a policy run.

import { REQUEST_WARNINGS, type RequestRecord } from '../../../../policies/vocabulary/request-record.ts'
import { policyRunAddress } from '../../../../actors/domain/addresses.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import type { PolicyContext } from '../../../../policies/vocabulary/context.ts'
import type { RolloutView } from '../../../core/contract/views.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'

const WARNING_NOTES = {
  warning: 'refusals, such as status 401 or a redirect, at least halved the share of successful requests',
  slowWarning: 'clearly more answers were slow for three minutes',
  workWarning: 'work that a program names had stopped for three minutes',
}

/** Returns the last finding of the current wave. A paused policy has none, unless its requests are suspect. */
export function requestFindingField({
  requests,
  wave = 1,
  pauseReason,
}: PolicyContext): Pick<RolloutView, 'requestFinding'> {
  if (requests?.status === 'suspect' || requests?.judgement === 'suspect')
    return { requestFinding: requests.finding }
  if (requests === undefined || pauseReason !== undefined) return {}
  // The first check runs as the bake starts, when even a busy wave has served no requests.
  const isKnown = requests.samples.at(-2)?.wave === wave
  return isKnown ? { requestFinding: requests.finding } : {}
}

/** Names the processes that passed a wave without a verdict on their requests, and symptoms that stopped nothing. */
export function requestNotes(view: StateView, { outcomes }: JobContext): readonly string[] {
  const runs = outcomes.flatMap(({ group, revision, outcome }) => {
    const { requests, wave = 1 } = contextAt(view, policyRunAddress(group, revision ?? 0)) ?? {}
    return requests === undefined
      ? []
      : { group, requests, passed: outcome === 'committed' ? wave : wave - 1 }
  })
  const unjudged = (hasCounts: boolean): readonly string[] =>
    runs.flatMap(({ group, requests, passed }) => {
      const all = unjudgedIn(requests).filter(one => one.hasCounts === hasCounts && one.wave <= passed)
      return [...Map.groupBy(all, ({ process }) => process)].map(([process, own]) => {
        const waves = `${own.length === 1 ? 'wave' : 'waves'} ${own.map(({ wave }) => wave).join(', ')}`
        return `${process && `for ${process} `}in ${group} (${waves})`
      })
    })
  const note = (parts: readonly string[], text: (list: string) => string) =>
    parts.length === 0 ? [] : [text(keysText(parts))]
  return [
    ...REQUEST_WARNINGS.flatMap(name =>
      note(
        runs.flatMap(({ group, requests }) => (requests[name] === undefined ? [] : group)),
        list => `${WARNING_NOTES[name]} in ${list}`,
      ),
    ),
    ...note(unjudged(false), list => `uptime decided ${list}, because no requests were counted`),
    ...note(
      unjudged(true),
      list => `uptime decided ${list}, because too few requests were counted for a comparison`,
    ),
  ]
}

/** An older record names no process. Neither does a wave without any. */
function unjudgedIn({ unjudged = [], unjudgedWaves }: RequestRecord): NonNullable<RequestRecord['unjudged']> {
  const unnamed = unjudgedWaves.filter(wave => !unjudged.some(one => one.wave === wave))
  return [...unjudged, ...unnamed.map(wave => ({ wave, process: '', hasCounts: true }))]
}
