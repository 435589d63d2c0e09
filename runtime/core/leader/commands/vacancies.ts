import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { send } from '../../../../actors/domain/instruction.ts'
import type { Audit, CommandHandler } from '../../kernel/input.ts'
import { groupNamed } from '../state-queries.ts'
import { notFound } from './refusals.ts'

export interface Settlement {
  readonly group: string
  readonly process: string
  /** Of the record that the leader has judged. A later end of a node voids the settlement. */
  readonly changedMs: number
}

/** Closes the open places of services whose remaining nodes have served without failures. */
export const settleVacanciesCommand: CommandHandler<{ readonly settled: readonly Settlement[] }> = (
  view,
  { body },
) => ({
  reply: null,
  instructions: body.settled.flatMap(({ group, process, changedMs }) =>
    groupNamed(view, group)?.vacancies?.some(one => one.process === process && one.changedMs === changedMs)
      ? send(groupAddress(group), { type: 'VACANCIES_SETTLED', process })
      : [],
  ),
})

/** A user declares that the group's ended pods and containers need no replacement. */
export const forgetLostCommand: CommandHandler<{ readonly group: string }> = (view, { body: { group } }) => {
  const audit: Audit = { action: 'group.forget-lost', resource: groupAddress(group), detail: { group } }
  if (groupNamed(view, group) === undefined) return notFound('group', group, audit)
  return { audit, reply: null, instructions: [send(groupAddress(group), { type: 'FORGET_VACANCIES' })] }
}
