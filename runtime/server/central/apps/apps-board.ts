import { nodeAddress } from '../../../../actors/vocabulary/addresses.ts'
import { errors } from '../../../../actors/vocabulary/errors/index.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { AppView } from '../../../core/contract/fleet-views.ts'
import { isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type {
  AppAction,
  AppReport,
  AppsMessage,
  CentralMessage,
  SteeredMessage,
} from '../../../network/links/protocol.ts'
import { livenessOf } from '../reads/look-up.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { Control } from '../../../core/contract/control.ts'
import { idempotencyOf } from '../../../core/leader/input-of.ts'
import { pageOf } from '../reads/page-of.ts'
import { submitPlain, type WritesContext } from '../writes/writes-context.ts'

/** How long a server may take to say that it has taken what it was asked for. */
const STEER_TIMEOUT_MS = 20_000

export interface AppsBoardOptions {
  readonly clock: Clock
  /** What the journal knows: a node that was removed takes its applications along. */
  readonly view: () => StateView
}

export interface SteerRequest {
  readonly node: string
  readonly app: string
  readonly action: AppAction
  readonly to?: string
  /** As in `SteerMessage`. */
  readonly request?: string
}

interface Waiting {
  readonly node: string
  readonly resolve: (answer: SteeredMessage) => void
  readonly cancel: CancelTimer
}

/** What agents are told through: false when the node has no link now. */
export type TellNode = (node: string, message: CentralMessage) => boolean

/**
 * The applications of all servers as their agents told them last, in memory alone: an agent tells them anew with each
 * link, so a central that starts or takes the lead has them within seconds.
 */
export class AppsBoard {
  readonly #options: AppsBoardOptions
  readonly #nodes = new Map<string, { readonly apps: readonly AppReport[]; readonly heardAt: string }>()
  readonly #waiting = new Map<number, Waiting>()
  #asked = 0

  constructor(options: AppsBoardOptions) {
    this.#options = options
  }

  heard(node: string, { apps }: AppsMessage): void {
    const heardAt = new Date(this.#options.clock.wallMs()).toISOString()
    if (apps.length === 0) this.#nodes.delete(node)
    else this.#nodes.set(node, { apps, heardAt })
  }

  /** Sorted by node, then by name. */
  list(): AppView[] {
    const view = this.#options.view()
    const found: AppView[] = []
    for (const [node, { apps, heardAt }] of this.#nodes) {
      const record = view.get(nodeAddress(node))
      if (record === undefined || isDone(record)) this.#nodes.delete(node)
      else {
        const liveness = livenessOf(record)
        found.push(...apps.map(app => ({ node, liveness, ...app, heardAt })))
      }
    }
    return found.sort((a, b) => (keyOfApp(a) < keyOfApp(b) ? -1 : 1))
  }

  one(node: string, name: string): AppView {
    const found = this.list().find(app => app.node === node && app.name === name)
    if (found !== undefined) return found
    throw new KonorError(
      'KONOR_APPS_UNKNOWN',
      `application ${name} not found on node ${node}: list applications with konor get apps`,
    )
  }

  /** Resolves when the server has taken it, and then does it; what it refuses is thrown. */
  async steer({ node, ...asked }: SteerRequest, tell: TellNode): Promise<void> {
    const n = ++this.#asked
    const answer = new Promise<SteeredMessage | undefined>(resolve => {
      const cancel = this.#options.clock.startTimer(STEER_TIMEOUT_MS, () => resolve(undefined))
      this.#waiting.set(n, { node, resolve, cancel })
    })
    try {
      if (!tell(node, { t: 'steer', n, ...asked }))
        throw new KonorError(
          'KONOR_APPS_SERVER_AWAY',
          `node ${node} is not connected to central: nothing was changed`,
        )
      const steered = await answer
      if (steered === undefined)
        throw new KonorError(
          'KONOR_APPS_SERVER_AWAY',
          `node ${node} did not respond: check the result with konor get apps`,
        )
      if (steered.code !== undefined)
        throw errorOf(steered.code, steered.message ?? 'the server rejected the request')
    } finally {
      this.#waiting.get(n)?.cancel()
      this.#waiting.delete(n)
    }
  }

  /** A node answers for itself alone. */
  answered(node: string, message: SteeredMessage): void {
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

/**
 * The part of `Control` that is about applications. A follower has none: agents report to the leader, so it asks
 * there.
 */
export function appsControl(
  board: AppsBoard,
  context: Pick<WritesContext, 'leader'>,
  tell: TellNode,
): Pick<Control, 'apps' | 'app' | 'steerApp'> {
  return {
    apps: (page, keep = () => true) =>
      pageOf<AppView, AppView>(
        { items: board.list().filter(({ node }) => keep(node)), keyOf: keyOfApp, view: app => app },
        page,
      ),
    app: (node, name) => board.one(node, name),
    async steerApp(request, caller: Caller) {
      board.one(request.node, request.app)
      // The journal decides whether this caller may, and remembers who did it.
      const { node, app, action, to = null } = request
      await submitPlain(context, caller, 'steer-app', { node, app, action, to })
      const idempotency = idempotencyOf(caller)
      const once = idempotency === null ? {} : { request: digestOf([idempotency.key, idempotency.digest]) }
      await board.steer({ ...request, ...once }, tell)
      return board.one(request.node, request.app)
    },
  }
}
