import { createInbox, headers, type NatsConnection } from '@nats-io/transport-node'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { LogNames } from './log-names.ts'
import { deniedIn, lackOf, type Permission, permissionsOf, type UsedPermission } from './nats-permissions.ts'

/** How often permissions are tried out again while one is missing. */
const TRY_EVERY_MS = 3_000
/** A permission that cannot be tried out counts as missing for so long after it was last refused. */
const REMEMBERED_MS = 10 * 60_000

export interface PermissionWatchOptions {
  readonly connection: NatsConnection
  readonly names: LogNames
  readonly clock: Clock
  readonly logger: Logger
  /** Subscribes again to what a server has refused or taken away. */
  resubscribe(): void
  /** A vital permission is found missing. */
  onLost(): void
}

interface Refused {
  readonly permission: UsedPermission
  readonly atMs: number
  readonly round: number
}

/**
 * Knows which permissions the servers refuse this central. A server drops what it refuses and says so apart from the
 * message, so without this a central would only see that nothing comes back.
 */
export class PermissionWatch {
  readonly #options: PermissionWatchOptions
  readonly #refused = new Map<string, Refused>()
  /** Counts the times that the vital permissions were tried out. */
  #round = 0
  #cancel: CancelTimer | undefined
  #isStopped = false

  constructor(options: PermissionWatchOptions) {
    this.#options = options
    void this.#listen()
  }

  /** What was refused, and not seen to work since. */
  get missing(): readonly UsedPermission[] {
    const sinceMs = this.#options.clock.monotonicMs() - REMEMBERED_MS
    for (const [key, { permission, atMs }] of this.#refused)
      if (!permission.isVital && atMs < sinceMs) this.#refused.delete(key)
    return [...this.#refused.values()].map(({ permission }) => permission)
  }

  /** Uses each vital permission once, to no effect. Never throws: without a server `missing` stays as it is. */
  async tryOut(): Promise<void> {
    const { connection, names, resubscribe, logger } = this.#options
    const round = ++this.#round
    try {
      resubscribe()
      for (const permission of permissionsOf(names)) if (permission.isVital) this.#use(permission)
      // A server refuses before it answers a ping. The second ping gives `#listen` its turn.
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
    // No stream stores a message that expects another one, and listeners ignore an empty word.
    const unstorable = headers()
    unstorable.set('Nats-Expected-Stream', 'none')
    connection.publish(subject.replace(/>$/, 'none'), '', { headers: unstorable })
  }

  /** Ends with the connection. */
  async #listen(): Promise<void> {
    const { connection, names } = this.#options
    for await (const event of connection.status()) {
      // Another server, or renewed credentials, may allow something else.
      if (event.type === 'reconnect') this.#tryLater()
      const permission = event.type === 'error' ? deniedIn(event.error, names) : undefined
      if (permission !== undefined && !this.#isStopped) this.#note(permission)
    }
  }

  #note(permission: UsedPermission): void {
    const { clock, logger, onLost } = this.#options
    const { operation, subject, isVital } = permission
    const key = `${operation} ${subject}`
    const isNew = !this.#refused.has(key)
    this.#refused.set(key, { permission, atMs: clock.monotonicMs(), round: this.#round })
    if (isNew) logger.error({ operation, subject }, lackOf([permission]))
    if (!isVital) return
    this.#tryLater()
    if (isNew) onLost()
  }

  #tryLater(): void {
    if (this.#isStopped) return
    this.#cancel ??= this.#options.clock.startTimer(TRY_EVERY_MS, () => {
      this.#cancel = undefined
      void this.tryOut()
    })
  }
}
