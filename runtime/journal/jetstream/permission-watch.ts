import { createInbox, headers, type NatsConnection } from '@nats-io/transport-node'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { LogNames } from './log-names.ts'
import {
  deniedIn,
  describeMissing,
  type Permission,
  permissionsOf,
  type UsedPermission,
} from './nats-permissions.ts'

/** Interval between probes while a permission is missing. */
const PROBE_INTERVAL_MS = 3_000
/** How long a permission that cannot be probed counts as missing after its last denial. */
const DENIAL_TTL_MS = 10 * 60_000

export interface PermissionWatchOptions {
  readonly connection: NatsConnection
  readonly names: LogNames
  readonly clock: Clock
  readonly logger: Logger
  /** Renews the subscriptions that a server denied or revoked. */
  resubscribe(): void
  /** Called when a vital permission is found missing. */
  onLost(): void
}

interface Denial {
  readonly permission: UsedPermission
  readonly atMs: number
  readonly round: number
}

/**
 * Tracks the permissions that the servers deny this central. A server drops a denied message and reports the error out
 * of band, so central would otherwise see only timeouts.
 */
export class PermissionWatch {
  readonly #options: PermissionWatchOptions
  readonly #refused = new Map<string, Denial>()
  /** Number of probe rounds so far. */
  #round = 0
  #cancel: CancelTimer | undefined
  #isStopped = false

  constructor(options: PermissionWatchOptions) {
    this.#options = options
    void this.#listen()
  }

  /** Permissions that were denied and have not been seen to work since. */
  get missing(): readonly UsedPermission[] {
    const sinceMs = this.#options.clock.monotonicMs() - DENIAL_TTL_MS
    for (const [key, { permission, atMs }] of this.#refused)
      if (!permission.isVital && atMs < sinceMs) this.#refused.delete(key)
    return [...this.#refused.values()].map(({ permission }) => permission)
  }

  /**
   * Probes each vital permission once, without side effects. Never throws. Without a server, `missing` is unchanged.
   */
  async probe(): Promise<void> {
    const { connection, names, resubscribe, logger } = this.#options
    const round = ++this.#round
    try {
      resubscribe()
      for (const permission of permissionsOf(names)) if (permission.isVital) this.#use(permission)
      // A server sends denials before it responds to a ping. The second ping lets `#listen` process them.
      await connection.flush()
      await connection.flush()
    } catch (err) {
      return logger.debug({ err }, 'cannot probe NATS permissions')
    }
    for (const [key, refused] of this.#refused) {
      const { operation, subject, isVital } = refused.permission
      if (!isVital || refused.round >= round) continue
      this.#refused.delete(key)
      logger.info({ operation, subject }, `the NATS user can ${operation} to ${subject} again`)
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel?.()
  }

  #use({ operation, subject }: Permission): void {
    const { connection } = this.#options
    if (operation === 'subscribe')
      return connection
        .subscribe(subject === '_INBOX.>' ? `${createInbox()}.*` : subject, { callback() {} })
        .unsubscribe()
    // A stream does not store a message that expects a different stream, and listeners ignore an empty broadcast.
    const unstorable = headers()
    unstorable.set('Nats-Expected-Stream', 'none')
    connection.publish(subject.replace(/>$/, 'none'), '', { headers: unstorable })
  }

  /** Resolves when the connection closes. */
  async #listen(): Promise<void> {
    const { connection, names } = this.#options
    for await (const event of connection.status()) {
      // A different server or renewed credentials may have different permissions.
      if (event.type === 'reconnect') this.#tryLater()
      const permission = event.type === 'error' ? deniedIn(event.error, names) : undefined
      if (permission !== undefined && !this.#isStopped) this.#recordDenial(permission)
    }
  }

  #recordDenial(permission: UsedPermission): void {
    const { clock, logger, onLost } = this.#options
    const { operation, subject, isVital } = permission
    const key = `${operation} ${subject}`
    const isNew = !this.#refused.has(key)
    this.#refused.set(key, { permission, atMs: clock.monotonicMs(), round: this.#round })
    if (isNew) logger.error({ operation, subject }, describeMissing([permission]))
    if (!isVital) return
    this.#tryLater()
    if (isNew) onLost()
  }

  #tryLater(): void {
    if (this.#isStopped) return
    this.#cancel ??= this.#options.clock.startTimer(PROBE_INTERVAL_MS, () => {
      this.#cancel = undefined
      void this.probe()
    })
  }
}
