import type { Reach } from '../../actors/vocabulary/cohort.ts'
import type { OptionProblem } from '../vocabulary/policy-definition.ts'

/**
 * Waves that reach fewer nodes than one before them, however many nodes there are. Of a count and a share nobody knows
 * before they meet a group, nor of labels, unless everybody has it already.
 */
export function shrinkingWaves(waves: readonly Reach[]): readonly OptionProblem[] {
  return waves.flatMap((wave, index) => {
    const before = waves.slice(0, index).findIndex(one => isSurelyLess(wave, one))
    if (before === -1) return []
    const [fewer, more] = [`wave ${index + 1} (${said(wave)})`, `wave ${before + 1} (${said(waves[before])})`]
    const message = `${fewer} reaches fewer nodes than ${more}, and would reach nobody new: put the smaller wave first`
    return [{ at: ['waves', index], message }]
  })
}

function isSurelyLess(wave: Reach, before: Reach): boolean {
  if (before === '100%') return wave !== '100%'
  if (typeof wave === 'object' && typeof before === 'object' && 'perLabel' in wave && 'perLabel' in before)
    return wave.perLabel === before.perLabel && isSurelyLess(wave.count, before.count)
  if (typeof wave === 'number' && typeof before === 'number') return wave < before
  const areShares = typeof wave === 'string' && typeof before === 'string'
  return areShares && Number.parseInt(wave, 10) < Number.parseInt(before, 10)
}

function said(wave: Reach | undefined): string {
  return typeof wave === 'object' ? 'by labels' : String(wave)
}
