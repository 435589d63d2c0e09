import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { Assessment, type AssessmentOptions } from './assessment.ts'
import type { AssessedGroup } from './group-facts.ts'

type Ask = <Answer>(question: () => Answer) => Answer

/** Reuses a result until an actor that it read changes, or a question gets another answer. */
interface Cache {
  get<Result>(key: string, compute: (view: StateView, ask: Ask) => Result): Result
}

/**
 * Whether a group has a `fail`. Every open overview asks this of every group, so readers share the result. It depends
 * on a reader only through the upstream groups that are hidden from it, which are therefore part of the key.
 */
export function isAtRisk(
  cache: Cache,
  { name, after }: Pick<AssessedGroup, 'name' | 'after'>,
  { reader, wallMs, version }: Pick<AssessmentOptions, 'reader' | 'wallMs' | 'version'>,
): boolean {
  const mayRead = (group: string): boolean => reader?.mayReadText(groupAddress(group)) ?? true
  if (!mayRead(name)) return false
  const hidden = (after?.groups ?? []).filter(one => !mayRead(one)).map((one): string => groupAddress(one))
  const assess = <Result>(
    key: string,
    compute: (assessment: Assessment, view: StateView) => Result,
  ): Result =>
    cache.get(`assessment ${key}`, (view, ask) => {
      const assessment = new Assessment(view, {
        wallMs,
        version,
        reader: { mayReadText: address => !hidden.includes(address) },
        share: (part, computePart) => ask(() => assess(part, computePart)),
      })
      return compute(assessment, view)
    })
  return assess(`failures ${name} ${hidden.join()}`, (assessment, view) => {
    const group = groupNamed(view, name)
    return group !== undefined && assessment.failuresOf(group).length > 0
  })
}
