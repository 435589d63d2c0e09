import type { FastifyInstance, FastifyRequest } from 'fastify'
import { ENGINE_STATE_BYTES_MAX, MANIFEST_BODY_BYTES_MAX } from '../../../core/contract/rest-terms.ts'
import { closed, object, text } from '../../../core/manifest/json-schema.ts'
import { respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { assertConfigPath } from '../parse-request.ts'
import { jobResponses, addRoute } from '../schemas/route-schema.ts'
import { viewDenied } from '../../../core/governance/reader.ts'
import { readerOf } from '../consistency.ts'
import { invalidRequest } from '../error-handler.ts'

export const stateField = text(
  `the base64-encoded state file, at most ${ENGINE_STATE_BYTES_MAX / 2 ** 20} MiB`,
)

export function decodeState(base64: string): Uint8Array {
  const bytes = Buffer.from(base64, 'base64')
  const message =
    bytes.toString('base64') !== base64.replaceAll(/\s/g, '')
      ? 'state: expected base64'
      : bytes.length > ENGINE_STATE_BYTES_MAX && `state: expected at most ${ENGINE_STATE_BYTES_MAX} bytes`
  if (message === false) return bytes
  throw invalidRequest(message)
}

function viewablePath(context: ApiContext, request: FastifyRequest, given: string): string {
  const path = assertConfigPath(given)
  if (!readerOf(context, request).may('viewer', path)) throw viewDenied(path)
  return path
}

export function engineStateRoutes(app: FastifyInstance, context: ApiContext): void {
  const url = '/api/v1/engine-states/:path'
  const common = {
    access: 'command',
    tag: 'deployments',
    params: { path: text('the deployment path, including its slashes') },
  } as const
  addRoute(app, 'GET', url, {
    ...common,
    summary: "Get a deployment's engine state. Requires the publisher role and is recorded in the audit log",
    answers: { 200: object({ path: text(), state: stateField }) },
    config: { answeredBy: 'leader' },
    async handler(request, reply) {
      const path = assertConfigPath(request.params.path)
      const state = await context.control.pullState(path, callerOf(request))
      return reply
        .header('cache-control', 'no-store')
        .send({ path, state: Buffer.from(state).toString('base64') })
    },
  })

  addRoute(app, 'POST', '/api/v1/deployments/:path/state/push', {
    ...common,
    summary: "Replace a deployment's engine state. Requires the publisher role, and approval rules apply",
    body: closed({ state: stateField }),
    answers: jobResponses,
    config: { holdsValues: true },
    bodyLimit: MANIFEST_BODY_BYTES_MAX,
    roleCheck: request => viewablePath(context, request, request.params.path),
    async handler(request, reply) {
      const path = viewablePath(context, request, request.params.path)
      const state = decodeState(request.body.state)
      return respondWithJob(
        context,
        request,
        reply,
        await context.control.pushState(path, state, callerOf(request)),
      )
    },
  })
}
