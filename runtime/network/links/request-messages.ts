// The messages in which central asks a node for its request counts during a bake.

import { DURATION_BUCKETS } from '../../../actors/domain/durations.ts'
import {
  DURATION_MINUTES_MAX,
  type ProcessDurations,
  type ProcessWork,
  REQUEST_PROCESSES_MAX,
  REQUEST_SLOTS_MAX,
  type RequestCount,
  REQUESTS_PER_SLOT_MAX,
  type RouteKey,
  type RouteReport,
  type RouteSuccess,
  WORK_NAMES_MAX,
  WORK_SLOTS_MAX,
} from '../../../actors/domain/request-counts.ts'
import { ASKED_ROUTES_MAX, ROUTE_REVISIONS_MAX, ROUTES_MAX } from '../../../actors/domain/route-counts.ts'
import { LINK_TEXT_LENGTH_MAX } from './message-bounds.ts'
import { decodeCount, type MessageFields } from './message-fields.ts'
import { packCounts } from './packed-counts.ts'
import type { RequestsAnswer, RequestsQuery } from './protocol.ts'

/** Durations and named work share a link message with the counts and the routes. */
const PACKED_BYTES_MAX = 64 * 1_024

export function decodeRequestsQuery(fields: MessageFields): RequestsQuery {
  return {
    t: 'ask-requests',
    n: fields.integer('n'),
    group: fields.name('group'),
    revision: fields.integer('revision', 1),
    ...(fields.has('routes') && {
      routes: fields.maps('routes', ASKED_ROUTES_MAX, one => ({
        ...decodeKey(one),
        ...one.flags('isBroken'),
      })),
    }),
    ...fields.flags('onlyRoutes'),
    ...(fields.has('historyMax') && { historyMax: fields.integer('historyMax') }),
  }
}

/** Omits the durations and the work of the processes that do not fit. Those are then not judged. */
export function packRequestsAnswer({ processes, work, ...answer }: RequestsAnswer): object {
  let room = PACKED_BYTES_MAX
  const fits = (sizeBytes: number): boolean => sizeBytes <= room && (room -= sizeBytes) >= 0
  const packedWork = work?.map(({ process, names }) => {
    const packed = {
      process,
      names: names.map(({ name }) => name),
      counts: packCounts(names.map(one => one.counts)),
    }
    const isFitting = fits(Buffer.byteLength(packed.names.join('..')) + packed.counts.length)
    return names.length > 0 && isFitting ? packed : { process }
  })
  return {
    ...answer,
    processes: processes.map(({ durations, ...process }) => {
      const lists = Object.entries(durations ?? {}).map(([name, list]) => [name, packCounts(list)] as const)
      const isSent = durations !== undefined && fits(lists.reduce((sum, [, bytes]) => sum + bytes.length, 0))
      return isSent ? { ...process, durations: Object.fromEntries(lists) } : process
    }),
    ...(packedWork && { work: packedWork }),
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
      ...one.flags('isBursty', 'fromLog'),
      ...(one.has('durations') && { durations: one.map('durations', decodeDurations) }),
    })),
    ...(fields.has('work') && { work: fields.maps('work', REQUEST_PROCESSES_MAX, decodeWork) }),
    ...(fields.has('routes') && { routes: fields.maps('routes', 2 * ASKED_ROUTES_MAX, decodeRoute) }),
    ...(fields.has('history') && { history: fields.maps('history', ROUTES_MAX, decodeRoute) }),
  }
}

function decodeDurations(fields: MessageFields): ProcessDurations {
  return {
    recent: fields.packedCounts('recent', REQUEST_SLOTS_MAX, DURATION_BUCKETS),
    baseline: fields.packedCounts('baseline', REQUEST_SLOTS_MAX, DURATION_BUCKETS),
    ...(fields.has('minutes') && {
      minutes: fields.packedCounts('minutes', DURATION_MINUTES_MAX, DURATION_BUCKETS),
    }),
  }
}

function decodeWork(fields: MessageFields): ProcessWork {
  const process = fields.text('process', LINK_TEXT_LENGTH_MAX)
  if (!fields.has('names')) return { process, names: [] }
  const counts = fields.packedCounts('counts', WORK_NAMES_MAX, WORK_SLOTS_MAX)
  const names = fields.textList('names', WORK_NAMES_MAX, 'name', LINK_TEXT_LENGTH_MAX)
  return { process, names: names.map((name, index) => ({ name, counts: counts[index] ?? [] })) }
}

function decodeKey(fields: MessageFields): RouteKey {
  return {
    process: fields.text('process', LINK_TEXT_LENGTH_MAX),
    route: fields.text('route', LINK_TEXT_LENGTH_MAX),
  }
}

function decodeRoute(fields: MessageFields): RouteReport {
  return {
    ...decodeKey(fields),
    ...(fields.has('lastSuccess') && { lastSuccess: fields.map('lastSuccess', decodeSuccess) }),
    ...(fields.has('cleared') && { cleared: fields.map('cleared', decodeSuccess) }),
    ...(fields.has('beforeAgeMs') && { beforeAgeMs: fields.integer('beforeAgeMs') }),
    before: fields.map('before', decodeCount),
    since: fields.maps('since', ROUTE_REVISIONS_MAX, one => ({
      revision: one.integer('revision', 1),
      ...decodeCount(one),
      firstAgeMs: one.integer('firstAgeMs'),
      lastAgeMs: one.integer('lastAgeMs'),
      ...(one.has('worked') && {
        worked: one.map('worked', last => ({
          ageMs: last.integer('ageMs'),
          failedSince: last.integer('failedSince'),
        })),
      }),
    })),
  }
}

function decodeSuccess(fields: MessageFields): RouteSuccess {
  return { revision: fields.integer('revision', 1), ageMs: fields.integer('ageMs') }
}

function decodeSlot(fields: MessageFields): RequestCount {
  return decodeCount(fields, REQUESTS_PER_SLOT_MAX)
}
