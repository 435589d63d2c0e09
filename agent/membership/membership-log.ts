import type { MemberEvent } from '../../runtime/network/gossip/core/step.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'

/** Shorter event loop stalls are normal on a busy machine. */
const STALL_WARN_MS = 1_000

/**
 * Logs gossip events. Events about other members use debug level because there may be thousands. Events about this
 * node use higher levels.
 */
export class MembershipLog {
  readonly #logger: Logger
  #stalls = 0
  #refutations = 0

  constructor(logger: Logger) {
    this.#logger = logger
  }

  note(event: MemberEvent): void {
    const logger = this.#logger
    switch (event.type) {
      case 'MEMBER_JOINED':
      case 'MEMBER_ALIVE':
      case 'MEMBER_SUSPECT':
      case 'MEMBER_DEAD':
      case 'MEMBER_LEFT': {
        const { id, epoch, address } = event.member
        return logger.debug({ event: event.type, member: id, epoch, address }, 'gossip member event')
      }
      case 'MEMBER_CONFLICT': {
        const { id, reason, address } = event
        return logger.warn({ member: id, reason, address }, adviceOn(reason))
      }
      case 'SELF_WELCOMED':
        return logger.info({ by: event.by }, 'joined gossip through a member')
      case 'SELF_REFUTED': {
        const fields = { incarnation: event.incarnation, refutations: ++this.#refutations }
        return logger.warn(fields, 'refuted a suspicion about this node')
      }
      case 'SELF_STALLED': {
        const fields = { lagMs: Math.round(event.lagMs), stalls: ++this.#stalls }
        const text = 'this process stalled; not suspecting members for probes missed during the stall'
        return event.lagMs < STALL_WARN_MS ? logger.debug(fields, text) : logger.warn(fields, text)
      }
      default:
    }
  }
}

function adviceOn(reason: Extract<MemberEvent, { type: 'MEMBER_CONFLICT' }>['reason']): string {
  switch (reason) {
    case 'own-id-in-use':
      return 'another process uses the key of this node; do not copy data directories'
    case 'own-epoch-behind':
      return 'members know a later boot of this node; its data directory was restored or is in use elsewhere'
    case 'address-differs':
    case 'address-reused':
      return "a member's address differs from the one it advertises"
    case 'forged':
      return 'a member relayed an update with an invalid signature'
  }
}
