// Facts that a group only stores for the leader and its views. No transition depends on them.

import type { On } from '../domain/statechart.ts'
import { withBusyTimes } from '../domain/traffic.ts'
import type { GroupContext, GroupEvent } from './context.ts'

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
}
