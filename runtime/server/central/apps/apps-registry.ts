import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { errors } from '../../../../actors/domain/errors/index.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { AppView } from '../../../core/contract/fleet-views.ts'
import { isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type {
  AppAction,
  AppReport,
  AppsMessage,
  CentralMessage,
  AppControlResult,
} from '../../../network/links/protocol.ts'
import { livenessOf } from '../reads/lookup.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { Control } from '../../../core/contract/control.ts'
import { idempotencyOf } from '../../../core/leader/input-of.ts'
import { pageOf } from '../reads/page-of.ts'
import { submitPlain, type WritesContext } from '../writes/writes-context.ts'

/** How long a server may take to acknowledge a request. */
const CONTROL_TIMEOUT_MS = 20_000

export interface AppsRegistryOptions {
  readonly clock: Clock
  /** The journal state. The applications of a removed node are dropped. */
  readonly view: () => StateView
}

export interface AppControlRequest {
  readonly node: string
  readonly app: string
  readonly action: AppAction
  readonly to?: string
  /** Identifies the request, so that the server can deduplicate it. */
  readonly request?: string
}

interface Waiting {
  readonly node: string
  readonly resolve: (answer: AppControlResult) => void
  readonly cancel: CancelTimer
}

/** Sends a message to an agent. Returns false if the node is not connected. */
export type SendToNode = (node: string, message: CentralMessage) => boolean

/**
 * An in-memory registry of the applications that agents last reported. Agents report again on each new link, so a new
 * leader has them within seconds.
 */
export class AppsRegistry {
  readonly #options: AppsRegistryOptions
  readonly #nodes = new Map<string, { readonly apps: readonly AppReport[]; readonly lastSeenAt: string }>()
  readonly #waiting = new Map<number, Waiting>()
  #lastRequestId = 0

  constructor(options: AppsRegistryOptions) {
    this.#options = options
  }

  onMessage(node: string, { apps }: AppsMessage): void {
    const reportedAt = new Date(this.#options.clock.wallMs()).toISOString()
    if (apps.length === 0) this.#nodes.delete(node)
    else this.#nodes.set(node, { apps, lastSeenAt: reportedAt })
  }

  /** Sorted by node, then by name. */
  list(): AppView[] {
    const view = this.#options.view()
    const found: AppView[] = []
    for (const [node, { apps, lastSeenAt: reportedAt }] of this.#nodes) {
      const record = view.get(nodeAddress(node))
      if (record === undefined || isDone(record)) this.#nodes.delete(node)
      else {
        const liveness = livenessOf(record)
        found.push(...apps.map(app => ({ node, liveness, ...app, lastSeenAt: reportedAt })))
      }
    }
    return found.sort((a, b) => (keyOfApp(a) < keyOfApp(b) ? -1 : 1))
  }

  get(node: string, name: string): AppView {
    const found = this.list().find(app => app.node === node && app.name === name)
    if (found !== undefined) return found
    throw new KonorError(
      'KONOR_APPS_UNKNOWN',
      `application ${name} not found on node ${node}: list applications with konor get apps`,
    )
  }

  /** Resolves when the server accepts the action, before it runs. Throws if the server rejects it. */
  async control({ node, ...request }: AppControlRequest, send: SendToNode): Promise<void> {
    const n = ++this.#lastRequestId
    const answer = new Promise<AppControlResult | undefined>(resolve => {
      const cancel = this.#options.clock.startTimer(CONTROL_TIMEOUT_MS, () => resolve(undefined))
      this.#waiting.set(n, { node, resolve, cancel })
    })
    try {
      if (!send(node, { t: 'steer', n, ...request }))
        throw new KonorError(
          'KONOR_APPS_SERVER_AWAY',
          `node ${node} is not connected to central: nothing was changed`,
        )
      const response = await answer
      if (response === undefined)
        throw new KonorError(
          'KONOR_APPS_SERVER_AWAY',
          `node ${node} did not respond: check the result with konor get apps`,
        )
      if (response.code !== undefined)
        throw errorOf(response.code, response.message ?? 'the server rejected the request')
    } finally {
      this.#waiting.get(n)?.cancel()
      this.#waiting.delete(n)
    }
  }

  /** A node can respond only to its own requests. */
  onControlResult(node: string, message: AppControlResult): void {
    const waiting = this.#waiting.get(message.n)
    if (waiting?.node === node) waiting.resolve(message)
  }
}

function keyOfApp({ node, name }: Pick<AppView, 'node' | 'name'>): string {
  return `${node}/${name}`
}

function errorOf(code: string, message: string): KonorError {
  return new KonorError(
    Object.hasOwn(errors, code) ? (code as keyof typeof errors) : 'KONOR_APPS_FAILED',
    message,
  )
}

/** Returns the application part of `Control`. Agents report to the leader, so a follower forwards these calls. */
export function appsControl(
  registry: AppsRegistry,
  context: Pick<WritesContext, 'leader'>,
  send: SendToNode,
): Pick<Control, 'apps' | 'app' | 'controlApp'> {
  return {
    apps: (page, keep = () => true) =>
      pageOf<AppView, AppView>(
        { items: registry.list().filter(({ node }) => keep(node)), keyOf: keyOfApp, view: app => app },
        page,
      ),
    app: (node, name) => registry.get(node, name),
    async controlApp(request, caller: Caller) {
      registry.get(request.node, request.app)
      // The journal authorizes and audits the action.
      const { node, app, action, to = null } = request
      await submitPlain(context, caller, 'steer-app', { node, app, action, to })
      const idempotency = idempotencyOf(caller)
      const once = idempotency === null ? {} : { request: digestOf([idempotency.key, idempotency.digest]) }
      await registry.control({ ...request, ...once }, send)
      return registry.get(request.node, request.app)
    },
  }
}
