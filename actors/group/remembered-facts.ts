// Facts that a group only stores for the leader and its views. No transition depends on them.

import type { On } from '../domain/statechart.ts'
import { withBusyTimes } from '../domain/traffic.ts'
import type { GroupContext, GroupEvent } from './context.ts'
import { settled, updated, withEnd, withWorkingNode } from './vacancies.ts'

export const factUpdates = {
  recordLayerEdits: (_: GroupContext, { edits }: On<GroupEvent, 'RECORD_LAYER_EDITS'>) => ({
    layerEdits: edits.length === 0 ? undefined : edits,
  }),
  recordRefusedToken: (_: GroupContext, { refusedToken }: On<GroupEvent, 'RECORD_REFUSED_TOKEN'>) => ({
    refusedToken,
  }),
  recordBusyTimes: ({ busyTimes = [] }: GroupContext, { times }: On<GroupEvent, 'WAS_BUSY'>) => ({
    busyTimes: withBusyTimes(busyTimes, times),
  }),
  closeVacancy: ({ vacancies, nodes }: GroupContext, event: On<GroupEvent, 'NODE_WORKS'>) =>
    vacancies === undefined ? {} : { vacancies: withWorkingNode(vacancies, event, nodes) },
  recordNodeEnd: ({ vacancies, nodes }: GroupContext, { end, at }: On<GroupEvent, 'NODE_ENDED'>) => ({
    vacancies: withEnd(vacancies, end, nodes, at.wallMs),
  }),
  settleVacancies: ({ vacancies }: GroupContext, { process, at }: On<GroupEvent, 'VACANCIES_SETTLED'>) => ({
    vacancies: updated(vacancies, process, one => settled(one, at.wallMs)),
  }),
  forgetVacancies: () => ({ vacancies: undefined }),
}
