// Names the nodes and processes that a job's rollouts did not wait for.

import { rolloutAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import type { Excuse } from '../../../../actors/domain/node-condition.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { countAwaitedNodes } from '../../../../actors/rollout/judged-status.ts'
import { owesResponse } from '../../../../actors/rollout/trouble.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { keysText } from '../../../core/leader/committed-values.ts'

export function excuseNotes(view: StateView, { outcomes, pausedNodes }: JobContext): readonly string[] {
  const rollouts = outcomes.flatMap(
    ({ group, revision }) => contextAt(view, rolloutAddress(group, revision ?? 0)) ?? [],
  )
  const nodes = new Set(
    rollouts.flatMap(({ group, excused = [] }) => excused.map(one => excuseText(one, group))),
  )
  const processes = new Set(
    rollouts.flatMap(({ skipped = [] }) => skipped.map(({ process, node }) => `${process} on ${node}`)),
  )
  const committed = rollouts.filter(
    one => one.committed && one.policy !== null && one.mitigation === undefined,
  )
  const tolerated = committed.flatMap(one => toleratedNodes(view, one).map(node => `${node} in ${one.group}`))
  const unstarted = committed.flatMap(one =>
    unstartedProcesses(view, one).map(name => `${name} in ${one.group}`),
  )
  return [
    ...pausedNotes(view, pausedNodes),
    ...(tolerated.length > 0
      ? [`in trouble, and tolerated by the failure budget: ${keysText(tolerated)}`]
      : []),
    ...(unstarted.length > 0
      ? [`never started, so the first values are untested: ${keysText(unstarted)}`]
      : []),
    ...(nodes.size > 0 ? [`excused because of a fault before the change: ${keysText([...nodes])}`] : []),
    ...(processes.size > 0
      ? [`ended, and not waited for because spec.processes omits it: ${keysText([...processes])}`]
      : []),
  ]
}

/** Quotes the processes that still wait for a paused workload, because only they know its name. */
function pausedNotes(view: StateView, pausedNodes: JobContext['pausedNodes'] = []): readonly string[] {
  const texts = pausedNodes.flatMap(({ group, nodes }) =>
    nodes.flatMap(node => {
      const said = contextAt(view, subscriptionAddress(group, node))?.known?.find(one => one.paused)?.said
      return said === undefined ? [] : `${node} in ${group} (${visibleText(said)})`
    }),
  )
  return texts.length === 0
    ? []
    : [`not delivered to ${keysText(texts)}. The change stays, and arrives when the pause ends`]
}

/** The rollout does not list the nodes that owed a response. They are named for as long as they owe it. */
function toleratedNodes(view: StateView, rollout: RolloutContext): readonly string[] {
  const { tolerated = [], excused = [], hadOverdueNodes } = rollout
  const subs = hadOverdueNodes && countAwaitedNodes(rollout) > 0 ? currentNodes(view, rollout) : []
  const silent = subs.filter(({ told }) => owesResponse(rollout, told)).map(({ node }) => node)
  return [...new Set([...tolerated, ...silent])]
    .filter(node => excused.every(one => one.node !== node))
    .sort()
}

/** Returns the listed processes that no node has run, while the group has only its first revision. */
function unstartedProcesses(view: StateView, rollout: RolloutContext): readonly string[] {
  const { processes = [], previous } = groupNamed(view, rollout.group) ?? {}
  const subs = previous === null && processes.length > 0 ? currentNodes(view, rollout) : []
  const started = subs.flatMap(({ known = [] }) =>
    known.flatMap(one => (one.instance === '' ? [] : one.process)),
  )
  return subs.length === 0 ? [] : processes.filter(process => !started.includes(process))
}

/** Returns the online nodes that the rollout began with, while its revision is the group's newest. */
function currentNodes(view: StateView, { group, revision }: RolloutContext): readonly SubscriptionContext[] {
  const { lastRevision, committed } = groupNamed(view, group) ?? {}
  if (lastRevision !== revision) return []
  return view
    .listBelow(`sub/${group}/`)
    .filter(record => isInState(record, 'following'))
    .map(record => contextOf(record))
    .filter(({ offline, joinedSeq = 0 }) => !offline && joinedSeq <= (committed?.decidedSeq ?? 0))
}

function excuseText({ node, cause, process }: Excuse, group: string): string {
  const faults = {
    missing: `${process} was missing`,
    failing: `${process} could not start`,
    crashing: `${process} kept crashing`,
    hung: `${process} did not answer`,
    unhealthy: `${process} was unhealthy`,
    unwritable: 'its agent could not write to its disk',
  }
  return `${node} in ${group} (${faults[cause]})`
}
