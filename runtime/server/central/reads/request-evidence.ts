// What views report about the request checks of a policy run.

import { policyRunAddress } from '../../../../actors/domain/addresses.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import type { PolicyContext } from '../../../../policies/vocabulary/context.ts'
import type { RolloutView } from '../../../core/contract/views.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'

/** Returns the last finding of the current wave. A paused policy does not count, so it has none. */
export function requestFindingField({
  requests,
  wave = 1,
  pauseReason,
}: PolicyContext): Pick<RolloutView, 'requestFinding'> {
  if (requests === undefined || pauseReason !== undefined) return {}
  // The first check runs as the bake starts, when even a busy wave has served no requests.
  const isKnown = requests.samples.at(-2)?.wave === wave
  return isKnown ? { requestFinding: requests.finding } : {}
}

/** Names the waves that passed without a verdict on their requests. */
export function uptimeNote(view: StateView, { outcomes }: JobContext): string | undefined {
  const groups = outcomes.flatMap(({ group, revision, outcome }) => {
    const { requests, wave = 1 } = contextAt(view, policyRunAddress(group, revision ?? 0)) ?? {}
    const waves = requests?.unjudgedWaves.filter(one => outcome === 'committed' || one < wave) ?? []
    return waves.length === 0 ? [] : `${group} (${waves.length === 1 ? 'wave' : 'waves'} ${waves.join(', ')})`
  })
  return groups.length === 0
    ? undefined
    : `uptime decided in ${keysText(groups)}, because too few requests were counted for a comparison`
}
