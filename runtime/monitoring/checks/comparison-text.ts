import type { ComparisonGap } from '../../../policies/vocabulary/comparison-record.ts'

/** Why a wave's comparison neither failed nor passed. Findings and the job's note share these reasons. */
export const GAP_REASONS: Readonly<Record<ComparisonGap, string>> = {
  'worse-than-earlier': 'was worse than before the change, and no unchanged node could confirm that',
  'worse-than-others': 'was worse than on the unchanged nodes, and no earlier values could confirm that',
  'worse-but-mitigation': 'was worse with the change, but that stops no mitigation',
  unreported: 'was not reported by any node of the wave',
  'only-events': 'was 1 in every report (also report 0, because a check compares means)',
  'too-few': 'had too little data (a comparison needs regular reports, and a bake of a minute or more)',
  'no-reference': 'had neither earlier values nor unchanged nodes to compare with',
  unclear: 'varied too much for a comparison',
}
