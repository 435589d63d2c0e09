import type { FastifyInstance, FastifyRequest } from 'fastify'

/**
 * The access rule of a route.
 *
 * - `public`: needs no credentials.
 * - `authenticated`: accepts any valid credential. The response contains nothing that belongs to a team.
 * - `filtered`: the handler builds the response with the caller's `Reader` (`readerOf` or `readsAt`).
 * - `command`: the handler passes the caller on (`callerOf`), and central authorizes the operation.
 * - `filtered-command`: both of the above.
 */
export type Access = 'public' | 'authenticated' | 'filtered' | 'command' | 'filtered-command'

/** What a handler does to satisfy a rule. */
type AccessStep = 'reader' | 'caller'

const REQUIRED_STEPS: Readonly<Record<Access, readonly AccessStep[]>> = {
  public: [],
  authenticated: [],
  filtered: ['reader'],
  command: ['caller'],
  'filtered-command': ['reader', 'caller'],
}

declare module 'fastify' {
  interface FastifySchema {
    access?: Access
  }
}

/** The steps that each running handler still has to take. */
const missingSteps = new WeakMap<FastifyRequest, Set<AccessStep>>()

export function recordAccessStep(request: FastifyRequest, step: AccessStep): void {
  missingSteps.get(request)?.delete(step)
}

/**
 * Refuses to register a route without an access rule. Replaces the response with a 500 when a handler succeeds without
 * the steps that its rule requires. Call it before any route is declared.
 */
export function enforceAccessRules(app: FastifyInstance): void {
  app.addHook('onRoute', route => {
    const { access, security } = route.schema ?? {}
    const name = `${String(route.method)} ${route.url}`
    if (access === undefined) throw new Error(`route ${name} has no access rule: declare it with addRoute`)
    if ((access === 'public') !== (security?.length === 0))
      throw new Error(`route ${name} must skip authentication if and only if its access rule is public`)
    const { handler } = route
    route.handler = function (request, reply) {
      missingSteps.set(request, new Set(REQUIRED_STEPS[access]))
      // A hijacked reply skips the onSend hook.
      const hijack = reply.hijack.bind(reply)
      reply.hijack = () => {
        assertStepsTaken(request)
        return hijack()
      }
      return handler.call(this, request, reply)
    }
  })
  app.addHook('onSend', async (request, reply, payload) => {
    if (reply.statusCode < 400) assertStepsTaken(request)
    return payload
  })
}

function assertStepsTaken(request: FastifyRequest): void {
  const [step] = missingSteps.get(request) ?? []
  if (step === undefined) return
  const { url = '' } = request.routeOptions
  throw new Error(
    `route ${request.method} ${url} responded without using the ${step} that its access rule requires`,
  )
}
