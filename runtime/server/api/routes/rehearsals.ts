import type { ServerResponse } from 'node:http'
import type { FastifyInstance } from 'fastify'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import {
  FAULT_PROFILES,
  INJECTED_FAULT_KINDS,
  INJECTED_FAULTS_MAX,
} from '../../../core/rehearsals/rehearsal-spec.ts'
import type { Rehearsals } from '../../../core/rehearsals/rehearsals.ts'
import type { ApiContext } from '../api-context.ts'
import { setRouteDefaults } from '../route-defaults.ts'
import {
  EVENT_HEARTBEAT_MS,
  EVENT_STALL_MS_MAX,
  MANIFEST_BODY_BYTES_MAX,
} from '../../../core/contract/rest-terms.ts'
import { callerOf, clientOf } from '../authenticate.ts'
import { EVENT_STREAM, beginStream } from '../event-stream.ts'
import { negotiate } from '../representations.ts'
import { addRoute } from '../schemas/route-schema.ts'
import {
  array,
  closed,
  object,
  oneOf,
  ref,
  type Schema,
  text,
  integer,
} from '../../../core/manifest/json-schema.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { disconnectSignal } from '../consistency.ts'

const tag = 'rehearsals'
const params = { id: text() }
const share: Schema<number> = { type: 'number', minimum: 0, maximum: 1 }
const milliseconds: Schema<number> = { type: 'integer', minimum: 0, maximum: 3_600_000 }

const limits = closed(
  {},
  {
    maxRollback: share,
    maxPaused: share,
    maxFailed: share,
    maxBlast: share,
    maxRejected: share,
    maxTime: closed({ quantile: share, ms: integer }),
  },
)
const injectedFault = closed(
  { kind: oneOf(...INJECTED_FAULT_KINDS), atMs: milliseconds, forMs: milliseconds },
  { node: text() },
)
const body = closed(
  { manifests: array(closed({ file: text(), text: text() })) },
  {
    seeds: { ...integer, minimum: 1 },
    seed: integer,
    faults: oneOf(...FAULT_PROFILES),
    strikes: { ...array(injectedFault), maxItems: INJECTED_FAULTS_MAX },
    rejectShare: share,
    slowP99Ms: milliseconds,
    limits,
  },
)

/** Routes for rehearsals, which run in the background on this central and are stored in memory. */
export function rehearsalRoutes(app: FastifyInstance, context: ApiContext): void {
  setRouteDefaults(app, { answeredBy: 'leader' })
  addRoute(app, 'POST', '/api/v1/rehearsals', {
    access: 'command',
    tag,
    summary: 'Rehearse manifests on a simulated copy of this cluster, without changing anything',
    body,
    answers: { 202: ref('Rehearsal') },
    bodyLimit: MANIFEST_BODY_BYTES_MAX,
    config: { happensAgain: true, isPreview: true },
    async handler(request, reply) {
      const { manifests, ...wanted } = request.body
      const started = await rehearsalsOf(context).start(manifests, wanted, callerOf(request).principal)
      return reply.status(202).header('Location', `/api/v1/rehearsals/${started.id}`).send(started)
    },
  })

  const list = object({
    items: array(ref('Rehearsal')),
    next: { type: 'null', description: 'always null, because the list has one page' },
  })

  addRoute(app, 'GET', '/api/v1/rehearsals', {
    access: 'command',
    tag,
    summary: "List the caller's recent rehearsals on this central, newest first",
    answers: { 200: list },
    handler: async request => ({
      items: rehearsalsOf(context).list(callerOf(request).principal).map(withoutReport),
      next: null,
    }),
  })

  addRoute(app, 'GET', '/api/v1/rehearsals/:id', {
    access: 'command',
    tag,
    summary: 'Get a rehearsal, with its report if it has finished',
    params,
    answers: { 200: ref('Rehearsal') },
    handler: async request => rehearsalsOf(context).get(request.params.id, callerOf(request).principal),
  })

  addRoute(app, 'DELETE', '/api/v1/rehearsals/:id', {
    access: 'command',
    tag,
    summary: 'Cancel a rehearsal. The report covers the completed seeds',
    params,
    answers: { 200: ref('Rehearsal') },
    handler: async request => rehearsalsOf(context).cancel(request.params.id, callerOf(request).principal),
  })

  progressRoute(app, context)
}

function progressRoute(app: FastifyInstance, context: ApiContext): void {
  const { streams, clock, logger } = context
  addRoute(app, 'GET', '/api/v1/rehearsals/:id/events', {
    access: 'command',
    tag,
    summary: 'Stream the progress of a rehearsal (SSE). The final `ended` event contains the report',
    params,
    answers: {
      200: text('`progress` messages and a final `ended` message, each with a `Rehearsal` in `data`'),
    },
    produces: [EVENT_STREAM],
    exposeHeadRoute: false,
    handler(request, reply) {
      negotiate(request.headers.accept, [EVENT_STREAM])
      const rehearsals = rehearsalsOf(context)
      const { principal } = callerOf(request)
      const { id } = rehearsals.get(request.params.id, principal)
      const leave = streams.take(clientOf(request))
      const signal = disconnectSignal(context, reply)
      beginStream(reply)
      streamRehearsal({ raw: reply.raw, rehearsals, id, principal, signal, clock })
        .catch((err: unknown) => logger.error({ err, rehearsal: id }, 'rehearsal progress stream failed'))
        .finally(leave)
    },
  })
}

function rehearsalsOf({ rehearsals }: ApiContext): Rehearsals {
  if (rehearsals !== undefined) return rehearsals
  throw new KonorError('KONOR_REHEARSAL_UNAVAILABLE', 'this central was started without a simulator')
}

/** Reports include long traces, so lists omit them. */
function withoutReport(view: ReturnType<Rehearsals['get']>) {
  const { report: _, ...rest } = view
  return rest
}

/** Minimum interval between progress events. */
const REHEARSAL_PROGRESS_MS = 250

interface Stream {
  readonly raw: ServerResponse
  readonly rehearsals: Rehearsals
  readonly id: string
  readonly principal: string
  readonly signal: AbortSignal
  readonly clock: Clock
}

/**
 * Streams a rehearsal's status until it ends or the client disconnects. Level-triggered: a slow client misses
 * intermediate updates but never the end. A client that stalls for too long is disconnected.
 */
async function streamRehearsal({ raw, rehearsals, id, principal, signal, clock }: Stream): Promise<void> {
  let onProgress: () => void = () => {}
  let wake: () => void = () => {}
  const stopWatching = rehearsals.watch(id, () => onProgress())
  const onWake = (): void => wake()
  signal.addEventListener('abort', onWake)
  raw.on('drain', onWake)
  const pause = (ms: number, wakesWhenMoved: boolean): Promise<void> =>
    new Promise(resolve => {
      const cancel = clock.startTimer(ms, resolve)
      wake = () => {
        cancel()
        resolve()
      }
      onProgress = wakesWhenMoved ? wake : () => {}
    })
  try {
    for (let sentRuns = -1; !signal.aborted;) {
      const view = rehearsals.get(id, principal)
      if (raw.writableNeedDrain) {
        await pause(EVENT_STALL_MS_MAX, false)
        if (raw.writableNeedDrain && !signal.aborted) return void raw.destroy()
      } else if (view.state !== 'running') {
        raw.write(frame('ended', view))
        return
      } else {
        raw.write(view.runs === sentRuns ? ': heartbeat\n\n' : frame('progress', view))
        sentRuns = view.runs
        await pause(REHEARSAL_PROGRESS_MS, false)
        const now = rehearsals.get(id, principal)
        const hasChanged = now.runs !== sentRuns || now.state !== 'running'
        if (!hasChanged && !signal.aborted) await pause(EVENT_HEARTBEAT_MS, true)
      }
    }
  } finally {
    stopWatching()
    signal.removeEventListener('abort', onWake)
    raw.end()
  }
}

function frame(event: string, view: unknown): string {
  return `event: ${event}\ndata: ${JSON.stringify(view)}\n\n`
}
