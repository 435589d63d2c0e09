// A job's values roll out under the policies that the same job declares, so a change can remove its own protection.

import { groupAddress } from '../../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../../actors/domain/canonical/cbor-value.ts'
import type { ResolvedPolicy } from '../../../../../actors/domain/group-plan.ts'
import { chainOf } from '../../../../../policies/resolve-policy.ts'
import { readerOf } from '../../../governance/reader.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { ManifestDocument, PlainDocument } from '../../../manifest/manifest-document.ts'
import type { Compiled } from '../../../planner/planning.ts'
import { keysText } from '../../committed-values.ts'
import { policyNamed } from '../versions/policy-named.ts'
import { lostProtections } from './lost-protections.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed, declaredDocument } from '../../state-queries.ts'

const WARNINGS_MAX = 10

/** Names the groups that get new values and a weaker policy from these documents. The state must not have them yet. */
export function weakerPolicyWarnings(
  { view, wallMs }: Preparation,
  principal: string,
  declared: readonly ManifestDocument[],
  { groupPlans }: Compiled,
): readonly string[] {
  if (declared.every(({ kind }) => kind === 'ConfigSet')) return []
  const policies = declared.filter(one => one.kind === 'Policy')
  const checks = declared.filter(one => one.kind === 'Plain').filter(one => one.of === 'check')
  const chosen = new Map(declared.filter(one => one.kind === 'Group').map(one => [one.name, one.policy]))
  const describe = (was: string, is: string, nodes: number): string | undefined => {
    const before = chainWithChecks(view, policyNamed(view, was), [])
    const after = chainWithChecks(view, policyNamed(view, is, policies), checks)
    const lost = lostProtections(before, after, { nodes, wallMs })
    return lost.length === 0
      ? undefined
      : `${was === is ? is : `${is} instead of ${was}`} (${lost.join(', ')})`
  }
  const reader = readerOf(view, principal)
  const texts = new Map<string, string | undefined>()
  const groupsByText = new Map<string, Set<string>>()
  for (const { group: name, digest } of groupPlans) {
    const group = groupNamed(view, name)
    if (!group?.committed || group.committed.digest === digest) continue
    const policy = chosen.get(name) ?? group.policy
    const key = `${group.policy} ${policy} ${group.nodes}`
    if (!texts.has(key)) texts.set(key, describe(group.policy, policy, group.nodes))
    const text = texts.get(key)
    if (text !== undefined && reader.mayReadText(groupAddress(name)))
      groupsByText.set(text, (groupsByText.get(text) ?? new Set<string>()).add(name))
  }
  return [...groupsByText]
    .slice(0, WARNINGS_MAX)
    .map(
      ([text, groups]) =>
        `this change weakens the policy that protects its own values in ${keysText([...groups])}: they roll out under ${text}. ` +
        'To keep the protection, change the policy in a later apply',
    )
}

/** Replaces the names of Check resources with their checks. */
function chainWithChecks(
  view: StateView,
  policy: ResolvedPolicy | undefined,
  upcoming: readonly PlainDocument[],
): readonly ResolvedPolicy[] {
  const expand = (check: CborValue): CborValue =>
    typeof check === 'string'
      ? ((upcoming.find(({ name }) => name === check) ?? declaredDocument(view, 'check', check))?.spec[
          'all'
        ] ?? [])
      : check
  return (policy === undefined ? [] : chainOf(policy)).map(one => {
    const { checks } = one.options
    return Array.isArray(checks)
      ? { ...one, options: { ...one.options, checks: checks.flatMap(expand) } }
      : one
  })
}
