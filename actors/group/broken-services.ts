// Finds the services that stall a soak. A rare service can fail on all its nodes while most of the group works.

import type { CountedNode } from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import type { Inputs, Stamp } from '../domain/instruction.ts'
import type { NodeCondition } from '../domain/node-condition.ts'
import { isWidespread } from '../domain/process-health.ts'
import type { Revision } from '../domain/revision.ts'
import { failingNodes, type NodeOutcomes, outcomesOf, recountServices } from '../domain/service-tally.ts'
import type { On } from '../domain/statechart.ts'
import type { GroupContext, GroupEvent } from './context.ts'

/** A service that starts during its outage has this long to show the fault. Afterwards, its node counts as working. */
const NEWCOMER_MS = 60_000

type Counters = Pick<GroupContext, 'services'>

/** Starts the tally with a revision that no node has yet, so that each node is added before it is removed. */
export function servicesField({ services }: Counters, from: Revision, { fold }: Stamp): Counters {
  return services !== undefined || fold < SINCE.soaksJudgeServices ? {} : { services: { from, tally: [] } }
}

/** Returns the tally after one node joined, left or changed. */
export function recountGroupServices(
  { services }: Counters,
  before: CountedNode | null,
  after: CountedNode | null,
): Counters {
  if (services === undefined) return {}
  const { from, missing: known = [] } = services
  const [was, is] = [before, after].map(node => talliedCondition(node, from))
  const tally = recountServices(services.tally, allOutcomes(was), allOutcomes(is))
  const missing = recountServices(known, missingOutcomes(was), missingOutcomes(is))
  if (tally === services.tally && missing === known) return {}
  return { services: { from, tally, ...(missing.length > 0 && { missing }) } }
}

function talliedCondition(node: CountedNode | null, from: Revision): NodeCondition | undefined {
  return node?.offline === false && (node.active ?? 0) >= from ? node.condition : undefined
}

/** Tracks the processes that start or end during an outage. Neither is a recovery. */
export function trackTurnover(
  context: GroupContext,
  event: On<GroupEvent, 'SUB_CHANGED'>,
): Pick<GroupContext, 'newcomers' | 'replacement'> {
  return { ...recountNewcomers(context, event), ...recordReplacement(context, event) }
}

/**
 * Counts the nodes that join a service while it fails on two thirds of its nodes. They have yet to show the fault, so
 * they are no evidence that the values work. The recovery of any node is such evidence, and ends the count.
 */
function recountNewcomers(
  { services, newcomers: known = [] }: GroupContext,
  { before, after, at }: On<GroupEvent, 'SUB_CHANGED'>,
): Pick<GroupContext, 'newcomers'> {
  if (services === undefined || at.fold < SINCE.outagesOutlastNodes) return {}
  const [was, is] = [before, after].map(node => talliedCondition(node, services.from))
  const newcomers = services.tally.flatMap(service => {
    const { process } = service
    const earlier = known.find(one => one.process === process && at.timeMs < one.untilMs)
    // Every service is missing before its first start.
    const missing = services.missing?.find(one => one.process === process)?.nodes ?? 0
    const failing = failingNodes(service) - missing
    const isGeneral = failing > 1 && 3 * failing >= 2 * service.nodes
    const untilMs = isGeneral ? at.timeMs + NEWCOMER_MS : earlier?.untilMs
    if (untilMs === undefined) return []
    const [had, has] = [was, is].map(condition => allOutcomes(condition).get(process))
    if (had === undefined && has !== undefined) return { process, nodes: (earlier?.nodes ?? 0) + 1, untilMs }
    const hasRecovered = had !== has && has === 'counted' && !missingOutcomes(was).has(process)
    return hasRecovered ? [] : (earlier ?? [])
  })
  return newcomers.length + known.length === 0 ? {} : { newcomers }
}

/** Records for the group's watchers that a hung or unhealthy process has ended. Crashes have their own limit. */
function recordReplacement(
  { watchers }: GroupContext,
  { before, after, at }: On<GroupEvent, 'SUB_CHANGED'>,
): Pick<GroupContext, 'replacement'> {
  if (at.fold < SINCE.replacementsRestartSoaks || watchers === undefined) return {}
  const [was, is] = [before, after].map(node => (node?.offline === false ? node.condition : undefined))
  const hasEnded = (process: string): boolean =>
    !allOutcomes(is).has(process) || missingOutcomes(is).has(process)
  const onsets = (was?.faults ?? []).flatMap(({ cause, process, since }) =>
    (cause === 'hung' || cause === 'unhealthy') && process !== undefined && hasEnded(process) ? since : [],
  )
  return onsets.length === 0 ? {} : { replacement: { since: Math.max(...onsets), seq: at.seq } }
}

/** Returns the services that only some nodes have run, for the rollout of `revision`. */
export function partialServicesField(
  { services, revisions, nodes: all, offline, newcomers = [] }: GroupContext,
  revision: Revision,
  { fold, timeMs }: Stamp,
): Pick<Inputs['rollout'], 'partialServices'> {
  if (services === undefined || fold < SINCE.outagesOutlastNodes) return {}
  // Until one of its revisions has committed, the tally may have only a canary.
  const isComplete = revisions.some(
    one => one.outcome === 'committed' && one.revision >= services.from && one.revision < revision,
  )
  const partialServices = services.tally.flatMap(({ process, nodes: running }) => {
    const added = newcomers.find(one => one.process === process && timeMs < one.untilMs)?.nodes ?? 0
    // The fault of a single node is no general outage, however many nodes have joined.
    const nodes = Math.max(Math.min(2, running), running - added)
    return nodes < all - offline ? { process, nodes } : []
  })
  return isComplete && partialServices.length > 0 ? { partialServices } : {}
}

/** A listed name that has never connected is no service yet. It awaits its first deploy, or runs with `--once`. */
export function recordStartedProcesses(
  { processes = [], startedProcesses: known = [] }: GroupContext,
  { before, after, at }: On<GroupEvent, 'SUB_CHANGED'>,
): Pick<GroupContext, 'startedProcesses'> {
  if (at.fold < SINCE.groupsRecordStarts) return {}
  const started = processes.filter(
    name => known.includes(name) || hasStarted(before?.condition, name) || hasStarted(after?.condition, name),
  )
  return started.join() === known.join() ? {} : { startedProcesses: started }
}

/** During a bake, a missing process may have no fault yet. */
function hasStarted(condition: NodeCondition | undefined, name: string): boolean {
  const { services = [], unbaked = [], incidental = [] } = condition ?? {}
  return (
    services.includes(name) &&
    ![...unbaked, ...incidental, ...missingOutcomes(condition).keys()].includes(name)
  )
}

function allOutcomes(condition: NodeCondition | undefined): NodeOutcomes {
  const { services = [], finished = [], faults = [] } = condition ?? {}
  return outcomesOf([...services, ...finished], faults)
}

function missingOutcomes(condition: NodeCondition | undefined): NodeOutcomes {
  return outcomesOf([], condition?.faults?.filter(({ cause }) => cause === 'missing') ?? [])
}

/** Returns the service that most recently failed on over half of the nodes on which it had worked until then. */
export function brokenService({
  services,
  processes = [],
}: Pick<GroupContext, 'services' | 'processes'>):
  | { readonly process: string; readonly since: Revision }
  | undefined {
  // An unlisted process that is missing on a single node may be a cron job or a console.
  const scripts = services?.missing?.filter(({ process }) => !processes.includes(process)) ?? []
  return services?.tally
    .flatMap(one =>
      Object.keys(one.flagged)
        .map(Number)
        .flatMap(since => {
          const failing = failingNodes(one, since)
          const script = scripts.find(({ process }) => process === one.process)
          if (failing === 1 && script !== undefined && failingNodes(script, since) === 1) return []
          return isWidespread(failing, one.nodes - failingNodes(one) + failing, 0)
            ? { process: one.process, since }
            : []
        }),
    )
    .sort((a, b) => b.since - a.since)[0]
}
