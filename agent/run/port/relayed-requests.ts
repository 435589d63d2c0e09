import { successesOf } from '../../../actors/domain/request-counts.ts'
import { ignoredPathPattern, PROBE_USER_AGENT } from '../../sdk/ignored-requests.ts'
import type { OpenRequestSource, RequestCounter } from '../../sdk/request-counter.ts'
import { countOf, httpOutcome } from '../../sdk/request-outcome.ts'
import { pathRoute } from '../../sdk/route-names.ts'
import type { OnRequest } from './relay-connection.ts'

const IGNORED_PATHS = ignoredPathPattern()
/** The scheme and host of a request that was written for a proxy. */
const ORIGIN = /^\w+:\/\/[^/?]*/

/** Adds the requests of `--port` to the agent's counter, while the agent asks for counts. */
export class RelayedRequests {
  #counter: RequestCounter | undefined

  readonly open: OpenRequestSource = counter => {
    this.#counter = counter
    return {
      stop: () => {
        if (this.#counter === counter) this.#counter = undefined
      },
    }
  }

  readonly add: OnRequest = ({ method, target, userAgent }, status, durationMs, revision) => {
    const counter = this.#counter
    if (counter === undefined) return
    const path = target.startsWith('/') ? target : target.replace(ORIGIN, '')
    if (IGNORED_PATHS.test(path) || PROBE_USER_AGENT.test(userAgent)) return
    const count = countOf(status === 0 ? 'failed' : httpOutcome(status))
    counter.add(count, revision)
    counter.addDuration(durationMs, successesOf(count), revision)
    counter.addRoute(pathRoute(method, path), count, revision)
  }
}
