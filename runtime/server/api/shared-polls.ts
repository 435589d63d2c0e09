import type { FastifyRequest } from 'fastify'
import { recordAccessStep } from './route-access.ts'

/**
 * Runs one computation per key at a time. Callers that arrive meanwhile share the next one, so no result is older than
 * its call. Nothing is stored after the last caller has its result.
 */
export class SharedRuns {
  /** The newest run of each key. */
  readonly #runs = new Map<string, { readonly result: Promise<unknown>; hasStarted: boolean }>()

  run<Result>(key: string, compute: () => Promise<Result>): Promise<Result> {
    const newest = this.#runs.get(key)
    if (newest?.hasStarted === false) return newest.result as Promise<Result>
    const start = async (): Promise<Result> => {
      run.hasStarted = true
      try {
        return await compute()
      } finally {
        if (this.#runs.get(key) === run) this.#runs.delete(key)
      }
    }
    // The callers of the earlier run get its error.
    const run = { result: (newest?.result ?? Promise.resolve()).then(start, start), hasStarted: false }
    this.#runs.set(key, run)
    return run.result
  }
}

/**
 * Computes one response for the concurrent requests of one caller for one URL, such as those of many pipelines with
 * one key. `respond` must filter by that caller's roles, and must set no header.
 */
export async function sharePoll<Body>(
  { polls }: { readonly polls: SharedRuns },
  request: FastifyRequest,
  respond: () => Promise<Body>,
): Promise<Body> {
  // A replay ends when its own client disconnects.
  if (request.principal === undefined || 'at' in (request.query as object)) return respond()
  const { principal, scopes } = request.principal
  let isOwn = false
  const body = await polls.run(JSON.stringify([principal, scopes, request.url]), () => {
    isOwn = true
    return respond()
  })
  if (!isOwn) recordAccessStep(request, 'reader')
  return body
}
