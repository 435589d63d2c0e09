import type { GroupReport } from '../../actors/domain/report.ts'
import type { Token } from '../../actors/domain/token.ts'
import type { LinkTransport } from '../../runtime/network/links/link.ts'
import { LongMessages } from '../../runtime/network/links/long-messages.ts'
import type { AppReport, AppControlMessage } from '../../runtime/network/links/protocol.ts'
import type { Backoff } from '../../runtime/lib/io/backoff.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { GroupHost } from '../groups/group-host.ts'
import type { Membership } from '../membership/membership.ts'
import type { AgentStore } from '../store/agent-store.ts'

/** The part of gossip membership that the link to central uses. */
export type LinkedMembership = Pick<
  Membership,
  'heartbeat' | 'linked' | 'welcomed' | 'invited' | 'removedFrom' | 'expelled' | 'displaced'
>

/**
 * Applications that this node syncs from a repository. The agent reports them to central, and central controls them.
 */
export interface AppsHost {
  list(): readonly AppReport[]
  /** Resolves when the request is accepted. Throws if it cannot be executed. */
  control(request: Omit<AppControlMessage, 't' | 'n'>): Promise<void>
  /** Calls `listener` on every change to the list. */
  onChanged(listener: () => void): void
}

/** The node's runner, if it has engines. */
export interface LinkedRunner {
  linked(link: LongMessages): void
  receive(message: Uint8Array): void
}

export interface CentralLinkOptions {
  /** The ephemeral tokens passed at this start. The node rejoins with them if central has removed it. */
  readonly rejoinWith?: readonly Token[]
  /** Reads those tokens again. Never throws. */
  readonly rereadTokens?: () => readonly Token[]
  readonly store: AgentStore
  readonly groups: GroupHost
  readonly membership: LinkedMembership
  readonly transport: LinkTransport
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  readonly platform: Readonly<Record<string, string>>
  /** The agent version. */
  readonly version: string
  /** The name that the operator requested, if any. */
  readonly chosenName?: string | undefined
  /** Adds to each report what only the agent as a whole knows. */
  readonly markReport?: (report: GroupReport) => GroupReport
  readonly backoff?: Backoff
  readonly apps?: AppsHost
  readonly runner?: LinkedRunner
  /** `onUp` is called when central welcomes the node, and `onDown` when that link closes. */
  readonly onUp: () => void
  readonly onDown: () => void
  /** Called when central has rejected every token, so the agent cannot proceed. */
  readonly onFatal: (error: Error) => void
}
