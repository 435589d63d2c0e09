// What upstream groups can prove about a change: which of them have processes, and which keys those would run.

import { policyNamed } from '../versions/policy-named.ts'
import { orderOfGroup } from '../../../../../actors/job/order.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { durationMs, isDuration } from '../../../../../actors/domain/duration.ts'
import type { AfterSpec, GroupOrder, SoakEvidence } from '../../../../../actors/domain/group-order.ts'
import { budgetOf, NO_COUNTS } from '../../../../../actors/domain/counts.ts'
import {
  failureBudgetOf,
  type GroupPlan,
  type ResolvedPolicy,
} from '../../../../../actors/domain/group-plan.ts'
import { trustedLabels, variantName } from '../../../../../actors/domain/layering.ts'
import type { NodeLabels } from '../../../../../actors/domain/node-labels.ts'
import { chainOf } from '../../../../../policies/resolve-policy.ts'
import { MAX_RESTARTS_DEFAULT } from '../../../../../policies/kit/bake-options.ts'
import { contextAt, contextOf, isInState } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES, type PinVector } from '../../../planner/observed.ts'
import type { Compiled, GroupExplanation } from '../../../planner/planning.ts'
import { layerEntries, sameValue } from '../../../planner/resolve-bundle.ts'
import { type LayerStack, layersFor } from '../../../planner/resolve-variants.ts'
import { pinnedEntries, sameAt, valueIn } from '../../committed-values.ts'
import { differingKeys, tokenLabelsOf } from '../../differing-keys.ts'
import {
  batchWith,
  changeOfJob,
  entriesOfVersion,
  layersOfJob,
  names,
  pathsOfJob,
  versionOfJob,
} from '../../job-scope.ts'
import type { Delivery } from './partial-pins.ts'
import { sharedField } from './shared-revisions.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import type { StepExecutor } from '../../step-runner.ts'

/** Maximum number of untested keys that a job lists per group. */
const UNTESTED_KEYS_MAX = 100
/** A soak pauses when its evidence has been missing for the soak time, within these bounds. */
const PAUSE_AFTER_MS_MIN = 30_000
const PAUSE_AFTER_DEFAULT = '10m'

/** The keys of one path that a group is about to receive. */
interface KeyChange {
  readonly path: string
  readonly before: Entries
  readonly after: Entries
  readonly keys: readonly string[]
}

/** The token labels of each node of a group that has a process, even if it is down or the node is absent. */
type ProcessNodeLabels = readonly (NodeLabels | undefined)[]

export function processNodeLabelsOf(view: StateView, group: string): ProcessNodeLabels {
  return view
    .listBelow(`sub/${group}/`)
    .filter(record => !isInState(record, 'draining') && (contextOf(record).programs ?? 'none') !== 'none')
    .map(record => tokenLabelsOf(view, contextOf(record).node))
}

function layerStackOf(preparation: Preparation, { sets, pins, layering }: PinVector): LayerStack {
  const layers = sets.map(path => ({
    path,
    entries: pins[path] ? pinnedEntries(preparation, pins[path]) : NO_ENTRIES,
  }))
  return { layers, layering, seals: preparation.seals }
}

/** Returns the keys whose new value makes a difference to some host of a group with these layers. */
function keysInEffect(
  preparation: Preparation,
  stack: LayerStack,
  hosts: ProcessNodeLabels,
  change: KeyChange,
): ReadonlySet<string> {
  const { path, before, after } = change
  const isSame = sameAt(preparation.seals, path)
  const own = stack.layers.find(layer => layer.path === path)?.entries
  const keys = new Set(
    own ? change.keys.filter(key => isSame(key, valueIn(own, key), valueIn(after, key))) : [],
  )
  const labelSets = hosts.map(bound => trustedLabels(stack.layering, bound))
  const variants = new Map(labelSets.map(labels => [variantName(stack.layering, labels), labels]))
  const inEffect = [...variants.values()].flatMap(labels => {
    const layers = layersFor(stack, labels)
    const is = layerEntries(layers, keys)
    const was = layerEntries(
      layers.map(layer => (layer.path === path ? { ...layer, entries: before } : layer)),
      keys,
    )
    return [...keys].filter(
      key =>
        was.has(key) !== is.has(key) || !sameValue(was.get(key)?.value ?? null, is.get(key)?.value ?? null),
    )
  })
  return new Set(inEffect)
}

function changesIn({ before, after, diff, variants }: GroupExplanation): readonly KeyChange[] {
  const effective = new Set([diff, ...variants.map(({ changes }) => changes)].flat().map(({ key }) => key))
  return after.flatMap(({ path, entries }) => {
    const old = before.find(layer => layer.path === path)?.entries ?? NO_ENTRIES
    const keys = [...changedKeys(old, entries)].filter(key => effective.has(key))
    return keys.length === 0 ? [] : [{ path, before: old, after: entries, keys }]
  })
}

/** Adds the evidence to the order of a plan's groups. It depends on processes, so the plan's digest omits it. */
export class EvidencePlanner {
  readonly #preparation: Preparation
  readonly #explanations: ReadonlyMap<string, GroupExplanation>
  readonly #plans: ReadonlyMap<string, GroupPlan>
  readonly #hosts = new Map<string, ProcessNodeLabels>()

  constructor(
    preparation: Preparation,
    { explanations, groupPlans }: Pick<Compiled, 'explanations' | 'groupPlans'>,
  ) {
    this.#preparation = preparation
    this.#explanations = new Map(explanations.map(one => [one.group, one]))
    this.#plans = new Map(groupPlans.map(one => [one.group, one]))
  }

  /** @param later Set if the group has no revision yet, and an earlier job delivers its first. */
  complete(planned: GroupOrder, after: AfterSpec | undefined, later?: Delivery): GroupOrder {
    const order = { ...planned, ...this.#budgetsField(planned) }
    // A first revision has nothing to fall back to, so it waits for no evidence.
    if (this.#plans.get(order.group)?.base === null && later === undefined) return order
    const upstream = order.upstream.map(({ group }) => group)
    const direct = upstream.filter(group => after?.groups.includes(group))
    const untested = this.#untested(order.group, upstream, later)
    // If only an indirect group tests some key, the soak depends on that group too.
    const isDirectEnough =
      direct.length > 0 && this.#untested(order.group, direct, later).length <= untested.length
    const groups = (isDirectEnough ? direct : upstream).filter(group => this.#hostsOf(group).length > 0)
    return {
      ...order,
      ...(groups.length > 0 && order.soakMs > 0 && { evidence: this.#evidence(groups, order) }),
      ...(untested.length > 0 && { untested }),
      ...(untested.length > 0 && after?.untested === 'pause' && { isHeld: true }),
      ...(after?.untested === 'pause' && { awaitsRestarts: true }),
    }
  }

  /** A path that no upstream group uses has values of the group's own, which need no upstream test. */
  #untested(group: string, upstream: readonly string[], later: Delivery | undefined): readonly string[] {
    const explanation = this.#explanations.get(group)
    const hasProcess = upstream.some(name => this.#hostsOf(name).length > 0)
    const changes = (explanation ? changesIn(explanation) : []).map(change => {
      // Without a revision to compare with, every key of the group differs.
      const own = later && (later.changeOf(change.path) ?? { keys: new Set<string>() })
      return own ? { ...change, keys: change.keys.filter(key => names(own, key)) } : change
    })
    const keys = changes.flatMap(change => {
      if (!hasProcess) return change.keys
      const users = upstream.filter(name =>
        this.#layerStackOf(name).layers.some(({ path }) => path === change.path),
      )
      const tested = users.map(name =>
        keysInEffect(this.#preparation, this.#layerStackOf(name), this.#hostsOf(name), change),
      )
      return users.length === 0 ? [] : change.keys.filter(key => !tested.some(one => one.has(key)))
    })
    return [...new Set(keys)].sort().slice(0, UNTESTED_KEYS_MAX)
  }

  #policyOf(group: string): ResolvedPolicy | undefined {
    const { view } = this.#preparation
    return this.#plans.get(group)?.policy ?? policyNamed(view, groupNamed(view, group)?.policy ?? '')
  }

  #budgetsField({ upstream }: GroupOrder): Pick<GroupOrder, 'budgets'> {
    const budgets = upstream.flatMap(({ group }) => {
      const policy = this.#policyOf(group)
      const failureBudget = policy === undefined ? 0 : failureBudgetOf(policy)
      const { nodes = 0 } = groupNamed(this.#preparation.view, group) ?? {}
      return budgetOf({ ...NO_COUNTS, nodes }, failureBudget) > 0 ? { group, failureBudget } : []
    })
    return budgets.length > 0 ? { budgets } : {}
  }

  #evidence(groups: readonly string[], { group, soakMs }: GroupOrder): SoakEvidence {
    const options = groups
      .map(name => this.#policyOf(name))
      .flatMap(policy => (policy ? chainOf(policy) : []).map(one => one.options))
    const limits = options.flatMap(({ maxRestarts }) => (typeof maxRestarts === 'number' ? maxRestarts : []))
    const timeouts = options.flatMap(({ progressTimeout: one }) =>
      typeof one === 'string' && isDuration(one) ? one : [],
    )
    const timeoutMs = Math.min(...(timeouts.length > 0 ? timeouts : [PAUSE_AFTER_DEFAULT]).map(durationMs))
    return {
      groups,
      maxRestarts: limits.length > 0 ? Math.min(...limits) : MAX_RESTARTS_DEFAULT,
      pauseAfterMs: Math.min(timeoutMs, Math.max(soakMs, PAUSE_AFTER_MS_MIN)),
      ...sharedField(
        this.#preparation.view,
        group,
        this.#layerStackOf(group).layers.map(({ path }) => path),
        groups,
      ),
    }
  }

  #hostsOf(group: string): ProcessNodeLabels {
    const hosts = this.#hosts.get(group) ?? processNodeLabelsOf(this.#preparation.view, group)
    this.#hosts.set(group, hosts)
    return hosts
  }

  #layerStackOf(group: string): LayerStack {
    const planned = this.#explanations.get(group)
    if (planned !== undefined)
      return { layers: planned.after, layering: planned.layering, seals: this.#preparation.seals }
    return layerStackOf(
      this.#preparation,
      groupNamed(this.#preparation.view, group)?.committed ?? { sets: [], pins: {} },
    )
  }
}

/** Finds the keys of a soaking change that an upstream group had in effect, and has no longer. */
export const hiddenKeysStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(preparation => {
      const { job, group } = effect.data as { readonly job: string; readonly group: string }
      return { event: { type: 'KEYS_CHECKED', hidden: hiddenKeys(preparation, job, group) } }
    }),
  failed: () => ({ type: 'KEY_CHECK_FAILED', check: null }),
}

function hiddenKeys(preparation: Preparation, id: string, group: string): readonly string[] {
  const { view } = preparation
  const job = contextAt(view, jobAddress(id))
  const running = groupNamed(view, group)?.committed
  if (job === undefined || !running) return []
  const order = orderOfGroup(job, group)
  const hidden = (order?.evidence?.groups ?? []).flatMap(name => {
    const { committed, candidate, runTime } = groupNamed(view, name) ?? {}
    const now = candidate && candidate.revision === runTime?.candidate ? candidate : committed
    const planned = job.plan?.groups.find(one => one.group === name) ?? batchWith(view, id, name)
    if (!now || planned === undefined) return []
    const hosts = processNodeLabelsOf(view, name)
    return pathsOfJob(job).flatMap(path => {
      const [old, pin] = [running.pins[path], planned.pins[path]]
      if (old === undefined || pin === undefined || hosts.length === 0) return []
      const [before, after] = [pinnedEntries(preparation, old), pinnedEntries(preparation, pin)]
      const own = changeOfJob(preparation, job, path)
      // The plan lacks a value that the job only repeats. An earlier job may have delivered it since.
      const version = versionOfJob(view, id, path)
      const lacking = version && changedKeys(before, entriesOfVersion(preparation, version))
      const keys = [...changedKeys(before, after)].filter(
        key => names(own, key) && lacking?.has(key) !== false,
      )
      const change = { path, before, after, keys }
      const [then, still] = [planned, now].map(one =>
        keysInEffect(preparation, layerStackOf(preparation, one), hosts, change),
      )
      return [...(then ?? [])].filter(key => still?.has(key) !== true)
    })
  })
  return [...new Set(hidden)].sort().slice(0, UNTESTED_KEYS_MAX)
}

type RestartCheck = { readonly job: string; readonly group: string; readonly upstream: string }

/** Finds the keys of a waiting change that a process of one upstream group will use only after a restart. */
export const restartKeysStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(preparation => {
      const check = effect.data as RestartCheck
      return {
        event: { type: 'RESTARTS_CHECKED', group: check.upstream, keys: restartKeys(preparation, check) },
      }
    }),
  failed: effect => ({ type: 'KEY_CHECK_FAILED', check: (effect.data as RestartCheck).upstream }),
}

function restartKeys(
  preparation: Preparation,
  { job: id, group, upstream }: RestartCheck,
): readonly string[] {
  const { view } = preparation
  const pending = view
    .listBelow(`sub/${upstream}/`)
    .filter(record => isInState(record, 'following'))
    .flatMap(record => contextOf(record).pendingRestarts ?? [])
  const job = contextAt(view, jobAddress(id))
  if (job === undefined || pending.length === 0) return []
  // A path that the upstream group does not use has values of the group's own, which need no upstream test.
  const changes = pathsOfJob(job)
    .filter(path => [group, upstream].every(name => groupNamed(view, name)?.sets.includes(path)))
    .map(path => changeOfJob(preparation, job, path))
  const named = [...new Set(pending.flatMap(({ keys }) => keys))]
    .filter(key => layersOfJob(job).includes(group) || changes.some(change => names(change, key)))
    .sort()
  const running = groupNamed(view, group)?.committed
  const planned = job.plan?.groups.find(one => one.group === group)
  if (!running || planned === undefined) return named.slice(0, UNTESTED_KEYS_MAX)
  const stacks = [layerStackOf(preparation, running), layerStackOf(preparation, planned)] as const
  return differingKeys(stacks, [undefined, ...processNodeLabelsOf(view, group)], named).slice(
    0,
    UNTESTED_KEYS_MAX,
  )
}
