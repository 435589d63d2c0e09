// Names the nodes and processes that a job's rollouts did not wait for.

import { rolloutAddress } from '../../../../actors/domain/addresses.ts'
import type { Excuse } from '../../../../actors/domain/node-condition.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'

export function excuseNotes(view: StateView, { outcomes }: JobContext): readonly string[] {
  const rollouts = outcomes.flatMap(
    ({ group, revision }) => contextAt(view, rolloutAddress(group, revision ?? 0)) ?? [],
  )
  const nodes = new Set(
    rollouts.flatMap(({ group, excused = [] }) => excused.map(one => excuseText(one, group))),
  )
  const processes = new Set(
    rollouts.flatMap(({ skipped = [] }) => skipped.map(({ process, node }) => `${process} on ${node}`)),
  )
  return [
    ...(nodes.size > 0 ? [`excused because of a fault before the change: ${keysText([...nodes])}`] : []),
    ...(processes.size > 0
      ? [`ended, and not waited for because spec.processes omits it: ${keysText([...processes])}`]
      : []),
  ]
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
