import { kindOf, pathAfterKind, type Address } from '../../../../actors/domain/address.ts'
import { policyAddress } from '../../../../actors/domain/addresses.ts'
import type { GroupPlan } from '../../../../actors/domain/group-plan.ts'
import type { SharedFinding } from '../../../core/contract/protection-views.ts'
import { COVERAGE_TEXTS } from '../../../core/contract/request-coverage.ts'
import type { DiffView } from '../../../core/contract/views.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { policyNamed } from '../../../core/leader/prepare/versions/policy-named.ts'
import { declaredPolicy, groupNamed, usersOfPolicies } from '../../../core/leader/state-queries.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import { chainOf } from '../../../../policies/resolve-policy.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { Assessment } from './assessment.ts'
import { type AssessedGroup, nodesText } from './group-facts.ts'
import { POLICY_RULES, requestJudgesOf } from './policy-rules.ts'
import { watchedServices } from './process-rules.ts'
import { requestCoverage } from './evidence.ts'

const WARNINGS_MAX = 10

type Preview = Pick<DiffView, 'documents' | 'warnings' | 'protection'>

interface PreviewedWrite {
  readonly declared: readonly ManifestDocument[]
  readonly compiled?: { readonly groupPlans: readonly GroupPlan[] } | undefined
}

/** Adds the failures of the groups whose values, declaration or policy a write changes, once for each code. */
export function withProtection<Shown extends Preview>(
  diff: Shown,
  { declared, compiled }: PreviewedWrite,
  {
    view,
    principal,
    wallMs,
  }: { readonly view: StateView; readonly principal: string; readonly wallMs: number },
): Shown {
  const policies = declared.filter(one => one.kind === 'Policy')
  const reader = readerOf(view, principal)
  const assessment = new Assessment(view, { wallMs, policies, reader })
  // Findings quote options, and a preview may name another team's Policy.
  const hiddenPolicies = (group: AssessedGroup | undefined, upcoming: typeof policies): readonly string[] => {
    const policy = group && !reader.seesAll ? policyNamed(view, group.policy, upcoming) : undefined
    const names = policy ? chainOf(policy).map(({ name }) => name) : []
    return names.filter(name => declaredPolicy(view, name) && !reader.mayList(policyAddress(name)))
  }
  const documents = new Map(declared.flatMap(one => (one.kind === 'Group' ? [[one.name, one]] : [])))
  const plans = new Map(compiled?.groupPlans.map(one => [one.group, one]))
  const assessed = [...new Set([...plans.keys(), ...redeclaredGroups(view, diff)])].flatMap(name => {
    const current = groupNamed(view, name)
    const group = documents.get(name) ?? current
    if (group === undefined || (current !== undefined && !assessment.mayRead(name))) return []
    if (hiddenPolicies(group, policies).some(one => !hiddenPolicies(current, []).includes(one))) return []
    // A new group has no nodes yet.
    const failures = assessment
      .failuresOf(group)
      .filter(({ code }) => current !== undefined || code in POLICY_RULES)
    return { name, failures, warnings: uncountedWarnings(assessment, group, plans.get(name)) }
  })
  const warnings = assessed.flatMap(one => one.warnings).slice(0, WARNINGS_MAX)
  const failures = assessed.flatMap(({ failures: own, ...group }) =>
    own.map(finding => ({ ...group, finding })),
  )
  const protection = [...Map.groupBy(failures, ({ finding }) => finding.code).values()].flatMap(
    (same): readonly SharedFinding[] =>
      same.slice(0, 1).map(({ finding }) => ({
        ...finding,
        groups: [...new Set(same.map(({ name }) => name))],
        ...(finding.code === 'uncounted' && {
          replaces: warnings.filter(text => same.some(one => one.warnings.includes(text))),
        }),
      })),
  )
  return {
    ...diff,
    ...(warnings.length > 0 && { warnings: [...(diff.warnings ?? []), ...warnings] }),
    ...(protection.length > 0 && { protection }),
  }
}

function redeclaredGroups(view: StateView, { documents = [] }: Preview): readonly string[] {
  const namesOf = (kind: string): readonly string[] =>
    documents.flatMap(({ address }) =>
      kindOf(address as Address) === kind ? pathAfterKind(address as Address) : [],
    )
  const policies = namesOf('policy')
  return [...namesOf('group'), ...(policies.length === 0 ? [] : usersOfPolicies(view, policies).groups)]
}

/** Programs read these from `warnings`. They also name a process that counts on only some of its nodes. */
function uncountedWarnings(
  assessment: Assessment,
  group: AssessedGroup,
  plan: GroupPlan | undefined,
): readonly string[] {
  if (plan === undefined || requestJudgesOf({ chain: chainOf(plan.policy) }).length === 0) return []
  const facts = assessment.factsOf(group)
  const isAccepted = (process: string) =>
    group.acceptRisks?.some(one => ['uncounted', `uncounted:${process}`].includes(one))
  return requestCoverage(facts ? watchedServices(facts) : [])
    .filter(
      ({ state, process }) => (state === 'unsupported' || state === 'uncounted') && !isAccepted(process),
    )
    .map(
      ({ process, state, nodes }) =>
        `${visibleText(process)} counts no requests on ${nodesText(nodes)} of group ${group.name}, ` +
        `so only its uptime is judged: ${COVERAGE_TEXTS[state]}. See konor doctor ${group.name}`,
    )
}
