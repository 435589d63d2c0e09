// Names the `worseThanControl` checks that warned about a job's waves, or could not test them.

import { policyRunAddress } from '../../../../actors/domain/addresses.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { isComparisonWarning } from '../../../../policies/vocabulary/comparison-record.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { GAP_REASONS } from '../../../monitoring/checks/comparison-text.ts'

export function comparisonNotes(view: StateView, { outcomes }: JobContext): readonly string[] {
  const notes = outcomes.flatMap(({ group, revision, outcome }) => {
    const { comparisons = [], wave = 1 } = contextAt(view, policyRunAddress(group, revision ?? 0)) ?? {}
    // An unfinished wave may still get enough data.
    return comparisons
      .filter(one => outcome === 'committed' || one.wave < wave || isComparisonWarning(one))
      .map(one => ({ ...one, group }))
  })
  const bySubject = Map.groupBy(notes, one => {
    const label = isComparisonWarning(one) ? 'warning' : 'untested'
    return `${label}: ${visibleText(one.name)} ${GAP_REASONS[one.gap]}`
  })
  return [...bySubject].map(([subject, own]) => {
    const places = [...Map.groupBy(own, ({ group }) => group)].map(([group, all]) => {
      const waves = [...new Set(all.map(({ wave }) => wave))]
      return `${group} (${waves.length === 1 ? 'wave' : 'waves'} ${waves.join(', ')})`
    })
    return `${subject}, in ${keysText(places)}`
  })
}
