// What a policy run retains of the `worseThanControl` checks that neither failed nor cleared a wave. No guard reads it.

const NOTES_MAX = 120

/** The wave was worse, but that did not stop it. */
const WARNINGS = ['worse-than-earlier', 'worse-than-others', 'worse-but-mitigation'] as const

export type ComparisonGap =
  | (typeof WARNINGS)[number]
  | 'unreported'
  | 'only-events'
  | 'too-few'
  | 'no-reference'
  | 'unclear'

export interface ComparisonNote {
  /** The metric or the heartbeat statistic. */
  readonly name: string
  readonly gap: ComparisonGap
}

export type ComparisonRecord = readonly (ComparisonNote & { readonly wave: number })[]

export function isComparisonWarning({ gap }: Pick<ComparisonNote, 'gap'>): boolean {
  return WARNINGS.some(one => one === gap)
}

/** The last check of a wave replaces its earlier ones. At the limit, warnings stay. */
export function withComparisonNotes(
  record: ComparisonRecord | undefined,
  notes: readonly ComparisonNote[],
  wave: number,
): ComparisonRecord {
  const all = [...(record ?? []).filter(one => one.wave !== wave), ...notes.map(one => ({ ...one, wave }))]
  return [...all.filter(one => !isComparisonWarning(one)), ...all.filter(isComparisonWarning)].slice(
    -NOTES_MAX,
  )
}
