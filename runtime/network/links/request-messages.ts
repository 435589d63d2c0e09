// The messages in which central asks a node for its request counts during a bake.

import {
  REQUEST_PROCESSES_MAX,
  REQUEST_SLOTS_MAX,
  type RequestCount,
  REQUESTS_PER_SLOT_MAX,
  type RouteKey,
  type RouteReport,
  type RouteSuccess,
} from '../../../actors/domain/request-counts.ts'
import { ASKED_ROUTES_MAX, ROUTE_REVISIONS_MAX, ROUTES_MAX } from '../../../actors/domain/route-counts.ts'
import { LINK_TEXT_LENGTH_MAX } from './message-bounds.ts'
import { decodeCount, type MessageFields } from './message-fields.ts'
import type { RequestsAnswer, RequestsQuery } from './protocol.ts'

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
    })),
    ...(fields.has('routes') && { routes: fields.maps('routes', 2 * ASKED_ROUTES_MAX, decodeRoute) }),
    ...(fields.has('history') && { history: fields.maps('history', ROUTES_MAX, decodeRoute) }),
  }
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
