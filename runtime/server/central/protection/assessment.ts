import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { guarded, guardedStrict } from '../../../../policies/guarded.ts'
import { isCustomStatechart } from '../../../../policies/kit/policy-statechart.ts'
import { chainOf, type DeclaredPolicy } from '../../../../policies/resolve-policy.ts'
import { FINDING_LEVELS, GROUP_CODES, type GroupCode } from '../../../core/contract/protection-codes.ts'
import type { FindingView } from '../../../core/contract/protection-views.ts'
import type { ServiceEvidence } from '../../../core/contract/service-evidence.ts'
import type { ValueReader } from '../../../core/contract/reads.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'
import { policyNamed } from '../../../core/leader/prepare/versions/policy-named.ts'
import { declaredPolicy, groupNamed, groupsLayering, pathsOf } from '../../../core/leader/state-queries.ts'
import { followersOf } from '../../../core/leader/waves/wave-outlook.ts'
import { FLEET_RULES, isNamedLikeStaging, judgeUpstream } from './fleet-rules.ts'
import type { AssessedGroup, Fleet, GroupFacts, GroupRule, Verdict } from './group-facts.ts'
import { POLICY_RULES } from './policy-rules.ts'
import { hasOnlyOneOffPrograms, PROCESS_RULES, watchedServices } from './process-rules.ts'
import { evidenceViews, listedServices, surveyServices } from './evidence.ts'
import { EVIDENCE_RULES, isJudgeable } from './evidence-rules.ts'

const RULES: Readonly<Record<GroupCode, GroupRule>> = {
  ...POLICY_RULES,
  ...PROCESS_RULES,
  ...EVIDENCE_RULES,
  ...FLEET_RULES,
}
const CODES = Object.keys(GROUP_CODES) as readonly GroupCode[]
const FAIL_CODES = CODES.filter(code => 'fail' in GROUP_CODES[code])

/** These findings assume that processes and their requests decide a rollout. */
const ABOUT_PROCESSES: ReadonlySet<GroupCode> = new Set([
  'no-waves',
  'short-bake',
  'requests-ignored',
  'refusals-ignored',
  'routes-ignored',
  'uncounted',
  ...(Object.keys(PROCESS_RULES) as GroupCode[]),
])

/** Maximum findings of one code in one group. Each names another process, wave or group. */
const FINDINGS_OF_CODE_MAX = 16

const BY_UPSTREAM: ActorIndex<'group'> = {
  kind: 'group',
  keysOf: record => new Set(isDone(record) ? [] : contextOf(record).after?.groups),
}

export interface AssessmentOptions {
  readonly wallMs: number
  readonly version?: string | undefined
  /** Findings name no group that this reader may not read. */
  readonly reader?: Pick<ValueReader, 'mayReadText'> | undefined
  /** The Policies that a previewed write declares. */
  readonly policies?: readonly DeclaredPolicy[]
  /** Caches a part that many groups share and that is the same for all readers. By default, the assessment does. */
  share?<Part>(key: string, compute: (assessment: Assessment) => Part): Part
}

/** Assesses groups. It remembers what they share, so it must not outlast the request that it serves. */
export class Assessment {
  readonly #view: StateView
  readonly #options: AssessmentOptions
  readonly #shared = new Map<string, unknown>()
  #firstOfSet: ReadonlyMap<string, GroupContext> | undefined

  constructor(view: StateView, options: AssessmentOptions) {
    this.#view = view
    this.#options = options
  }

  /** Process names are free text, so a reader that may only list a group gets no findings. */
  mayRead(group: string): boolean {
    return this.#options.reader?.mayReadText(groupAddress(group)) ?? true
  }

  /** Returns all findings, the most severe first. */
  of(group: AssessedGroup): readonly FindingView[] {
    return bySeverity(this.#judge(group, CODES))
  }

  failuresOf(group: AssessedGroup): readonly FindingView[] {
    return this.#judge(group, FAIL_CODES).filter(({ level }) => level === 'fail')
  }

  evidenceOf(group: AssessedGroup): readonly ServiceEvidence[] {
    return evidenceViews(listedServices(group, fleetOf(this.#view, group.name).services))
  }

  /** Returns undefined if the policy does not exist. */
  factsOf(group: AssessedGroup): GroupFacts | undefined {
    const view = this.#view
    const { wallMs, version, policies } = this.#options
    const policy = this.#share(`policy ${group.policy}`, one =>
      policyNamed(one.#view, group.policy, policies),
    )
    if (policy === undefined) return undefined
    const chain = chainOf(policy)
    return {
      ...fleetOf(view, group.name),
      view,
      wallMs,
      version,
      group,
      policy,
      chain,
      isCustom: chain.some(({ chart }) => isCustomStatechart(chart)),
      preset: (declaredPolicy(view, guardedStrict.name) === undefined ? guardedStrict : guarded).name,
      isUpstream: view.totalUnder(BY_UPSTREAM, group.name).count > 0,
      isBeforeProtectedGroup: () => this.#isBeforeProtectedGroup(group.name),
      firstSibling: () => this.#firstSibling(group),
      upstreamVerdict: (name, hasSoak) => this.#upstreamVerdict(name, hasSoak),
      otherNodesOf: path => this.#otherNodesOf(group.name, path),
    }
  }

  #judge(group: AssessedGroup, codes: readonly GroupCode[]): readonly FindingView[] {
    const facts = this.factsOf(group)
    if (facts === undefined) return []
    return codes.flatMap(code => {
      const verdicts = [RULES[code](facts) ?? []].flat()
      const found = verdicts.map(({ process, ...one }): FindingView => {
        const excuse = one.level === 'note' ? undefined : excuseFor(facts, code, process)
        return {
          code,
          ...one,
          ...(excuse !== undefined && { level: 'note', text: `${excuse}: ${one.text}` }),
        }
      })
      return bySeverity(found).slice(0, FINDINGS_OF_CODE_MAX)
    })
  }

  #share<Part>(key: string, compute: (assessment: Assessment) => Part): Part {
    if (this.#options.share !== undefined) return this.#options.share(key, compute)
    if (!this.#shared.has(key)) this.#shared.set(key, compute(this))
    return this.#shared.get(key) as Part
  }

  /** Hundreds of groups can come after one large group. */
  #upstreamVerdict(name: string, hasSoak: boolean): Verdict | undefined {
    if (!this.mayRead(name)) return undefined
    return this.#share(`upstream ${name} ${hasSoak}`, one => {
      const group = groupNamed(one.#view, name)
      const facts = group && one.factsOf(group)
      return facts && judgeUpstream(facts, hasSoak)
    })
  }

  /** The order has no cycle. The result is the same for all readers, so it ignores the findings about other groups. */
  #isBeforeProtectedGroup(name: string): boolean {
    return this.#view.listUnder(BY_UPSTREAM, name).some(record => {
      const group = contextOf(record)
      return this.#share(`protected ${group.name}`, one => {
        const facts = one.factsOf(group)
        const codes = FAIL_CODES.filter(code => code !== 'empty-upstream')
        const isProtected =
          facts !== undefined &&
          watchedServices(facts).some(service => isJudgeable(facts, service)) &&
          one.#judge(group, codes).every(({ level }) => level !== 'fail')
        return isProtected || one.#isBeforeProtectedGroup(group.name)
      })
    })
  }

  #otherNodesOf(group: string, path: string): number {
    const all = this.#share(`nodes ${path}`, one =>
      groupsLayering(one.#view, path).reduce((sum, { nodes }) => sum + nodes, 0),
    )
    const own = groupNamed(this.#view, group)
    return own && pathsOf(own).has(path) ? all - own.nodes : all
  }

  #firstSibling({ name, namespace, sets }: AssessedGroup): string | undefined {
    const keyOf = (owner: string | undefined, path: string): string => `${owner} ${path}`
    // A later entry of a map replaces an earlier one.
    this.#firstOfSet ??= new Map(
      liveGroups(this.#view)
        .filter(one => this.mayRead(one.name))
        .sort((one, other) => stagingOrder(other, one))
        .flatMap(one => one.sets.map(path => [keyOf(one.namespace, path), one] as const)),
    )
    const [first] = sets
      .flatMap(path => this.#firstOfSet?.get(keyOf(namespace, path)) ?? [])
      .filter(one => one.name !== name)
      .sort(stagingOrder)
    return isNamedLikeStaging(name) ? undefined : first?.name
  }
}

export function liveGroups(view: StateView): GroupContext[] {
  return view.list('group').flatMap(record => (isDone(record) ? [] : contextOf(record)))
}

export function fleetOf(view: StateView, group: string): Fleet {
  const online = followersOf(view, group).filter(({ offline }) => !offline)
  return { online, services: surveyServices(online) }
}

export function bySeverity(found: readonly FindingView[]): readonly FindingView[] {
  return found.toSorted(
    (one, other) => FINDING_LEVELS.indexOf(one.level) - FINDING_LEVELS.indexOf(other.level),
  )
}

function stagingOrder(one: GroupContext, other: GroupContext): number {
  return (
    Number(isNamedLikeStaging(other.name)) - Number(isNamedLikeStaging(one.name)) ||
    one.nodes - other.nodes ||
    (one.name < other.name ? -1 : 1)
  )
}

/** Returns why the findings of a code are only notes in this group. */
function excuseFor(facts: GroupFacts, code: GroupCode, process = ''): string | undefined {
  const { group, chain, isCustom, online } = facts
  if (group.acceptRisks?.some(one => one === code || one === `${code}:${process}`)) return 'accepted'
  if (!ABOUT_PROCESSES.has(code)) return undefined
  if (isCustom) return 'unless the custom statechart prevents it'
  if (hasOnlyOneOffPrograms(facts)) return 'only konor run --once reads the group'
  // No check lets a wave pass without its listed processes.
  const stalls =
    code === 'missing-process' || (code === 'no-process' && online.length > 0 && group.processes?.length)
  return !stalls && chain.some(({ options }) => options.checks?.length)
    ? 'unless a health check prevents it'
    : undefined
}
