// The messages in which central asks a node for its request counts during a bake.

import {
  REQUEST_PROCESSES_MAX,
  REQUEST_SLOTS_MAX,
  type RequestCount,
  REQUESTS_PER_SLOT_MAX,
} from '../../../actors/domain/request-counts.ts'
import { LINK_TEXT_LENGTH_MAX } from './message-bounds.ts'
import { decodeCount, type MessageFields } from './message-fields.ts'
import type { RequestsAnswer, RequestsQuery } from './protocol.ts'

export function decodeRequestsQuery(fields: MessageFields): RequestsQuery {
  return {
    t: 'ask-requests',
    n: fields.integer('n'),
    group: fields.name('group'),
    revision: fields.integer('revision', 1),
  }
}

export function decodeRequestsAnswer(fields: MessageFields): RequestsAnswer {
  return {
    t: 'requests',
    n: fields.integer('n'),
    candidateMs: fields.nullable('candidateMs', name => fields.integer(name)),
    processes: fields.maps('processes', REQUEST_PROCESSES_MAX, one => ({
      process: one.text('process', LINK_TEXT_LENGTH_MAX),
      recent: one.maps('recent', REQUEST_SLOTS_MAX, decodeSlot),
      baseline: one.maps('baseline', REQUEST_SLOTS_MAX, decodeSlot),
    })),
  }
}

function decodeSlot(fields: MessageFields): RequestCount {
  return decodeCount(fields, REQUESTS_PER_SLOT_MAX)
}
