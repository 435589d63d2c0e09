import {
  isAmount,
  isEachWave,
  isStepWave,
  type ResolvedWave,
  type WaveSize,
} from '../../actors/domain/cohort.ts'

/** Formats a wave as written, such as `3 nodes`, `zone=eu-1`, `one zone at a time` or `1 node for each zone`. */
export function describeWave(to: WaveSize, noun = 'node'): string {
  if (typeof to === 'number') return to === 1 ? `1 ${noun}` : `${to} ${noun}s`
  if (typeof to === 'string') return to
  if (isEachWave(to)) return `one ${to.each} at a time`
  if (isStepWave(to)) return `${describeWave(to.step, noun)}${withLabels(to.where)} at a time`
  if (!('where' in to)) return `${describeWave(to.count, noun)} for each ${to.perLabel}`
  return isAmount(to.count) ? `${describeWave(to.count, noun)}${withLabels(to.where)}` : labelsText(to.where)
}

/** Formats one wave of a rollout, such as `zone=eu-1`, `1 node with role=replica` or `the rest`. */
export function describeResolvedWave({ to, kind }: Pick<ResolvedWave, 'to'> & Partial<ResolvedWave>): string {
  if (kind === 'rest') return 'the rest'
  return isStepWave(to) ? `${describeWave(to.step)}${withLabels(to.where)}` : describeWave(to)
}

function withLabels(where: Readonly<Record<string, string>> | undefined): string {
  return where === undefined ? '' : ` with ${labelsText(where)}`
}

function labelsText(where: Readonly<Record<string, string>>): string {
  return Object.entries(where)
    .map(([label, value]) => `${label}=${value}`)
    .join(',')
}
