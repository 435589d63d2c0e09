import type { Token } from '../../actors/vocabulary/token.ts'
import type { LinkTransport } from '../../runtime/network/links/link.ts'
import { LongMessages } from '../../runtime/network/links/long-messages.ts'
import type { AppReport, SteerMessage } from '../../runtime/network/links/protocol.ts'
import type { Backoff } from '../../runtime/lib/ports/backoff.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { GroupHost } from '../groups/group-host.ts'
import type { Membership } from '../membership/membership.ts'
import type { AgentStore } from '../store/agent-store.ts'

/** What a link to central says to the node's membership in gossip, and of it. */
export type LinkedMembership = Pick<
  Membership,
  'heartbeat' | 'linked' | 'welcomed' | 'invited' | 'removedFrom' | 'expelled' | 'displaced'
>

/** Applications that this node keeps as a repository says: they are told to central, and steered from there. */
export interface AppsHost {
  list(): readonly AppReport[]
  /** Resolves when it is taken; what cannot be done is thrown. */
  steer(asked: Omit<SteerMessage, 't' | 'n'>): Promise<void>
  /** Tells of each change in the list. */
  onChanged(listener: () => void): void
}

/** The engines of this node, where it has some. */
export interface LinkedRunner {
  linked(link: LongMessages): void
  hear(message: Uint8Array): void
}

export interface CentralLinkOptions {
  /** The ephemeral tokens of this start: the node joins with them again when central has forgotten it. */
  readonly rejoinWith?: readonly Token[]
  readonly store: AgentStore
  readonly groups: GroupHost
  readonly membership: LinkedMembership
  readonly transport: LinkTransport
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  readonly platform: Readonly<Record<string, string>>
  /** The program's version. */
  readonly version: string
  /** The name that the operator asked for, if any. */
  readonly chosenName?: string | undefined
  readonly backoff?: Backoff
  readonly apps?: AppsHost
  readonly runner?: LinkedRunner
  /** Central welcomed the node; the link on which it did is down. */
  readonly onUp: () => void
  readonly onDown: () => void
  /** Central refused every token: nothing will come of this agent. */
  readonly onHopeless: (error: Error) => void
}
