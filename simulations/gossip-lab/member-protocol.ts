import type { GossipConfig, PresetName } from '../../runtime/network/gossip/core/config.ts'
import type { MemberAddress, MemberId } from '../../runtime/network/gossip/core/messages.ts'
import type { Rotation } from '../../runtime/network/gossip/wire/keyring.ts'
import type { HostStats } from '../../runtime/network/gossip/udp/udp-host.ts'

/** Startup options of a member process, passed as JSON on its command line. */
export interface ProcessBoot {
  readonly preset: PresetName
  /** Overrides for the preset. */
  readonly change: Partial<GossipConfig>
  readonly host: string
}

/** A command from the driver to a member process, sent as a JSON line on standard input. */
export type Command =
  /**
   * Starts a member, which reports `STARTED` and then its events. `advertise` overrides the address that others use.
   */
  | {
      readonly do: 'start'
      readonly name: string
      readonly port: number
      readonly seeds: readonly MemberAddress[]
      readonly advertise?: MemberAddress
    }
  | { readonly do: 'leave'; readonly name: string }
  /** Blocks the event loop, and therefore every member in the process. */
  | { readonly do: 'block'; readonly ms: number }
  /** Makes every member broadcast at this interval. 0 stops the load. */
  | { readonly do: 'load'; readonly everyMs: number }
  /** Runs a key rotation step on every member. The key is derived from its name. */
  | { readonly do: 'install' | 'use' | 'remove'; readonly key: string }
  /** Requests each member's `ROTATION` report on its peers' key progress. */
  | { readonly do: 'rotation'; readonly withinMs: number }
  /** Requests each member's counters as `STATS`. */
  | { readonly do: 'stats' }

/** A report from a member process, written as a JSON line on standard output. */
export type Report =
  | { readonly type: 'READY' }
  | { readonly type: 'STARTED'; readonly by: string; readonly id: MemberId; readonly address: MemberAddress }
  | { readonly type: 'SEEN'; readonly by: string; readonly sight: ObservedStatus; readonly of: MemberId }
  | { readonly type: 'ROTATION'; readonly by: string; readonly rotation: Rotation }
  | { readonly type: 'STATS'; readonly by: string; readonly stats: HostStats; readonly live: number }
  /** An event about the member itself. */
  | { readonly type: 'TOLD'; readonly by: string; readonly what: SelfEvent; readonly lagMs?: number }

/** Events that a member reports about itself, including every probe without a direct ack. */
export type SelfEvent =
  | 'MEMBER_CONFLICT'
  | 'SELF_WELCOMED'
  | 'SELF_REFUTED'
  | 'SELF_STALLED'
  | 'SELF_LEFT'
  | 'PROBE_THROUGH_HELPER'
  | 'PROBE_BY_STREAM'
  | 'PROBE_FAILED'

/** The status that one member assigned to another. */
export type ObservedStatus = 'up' | 'suspect' | 'down' | 'left'

/** Name of the key that every lab process starts with. */
export const INITIAL_KEY = 'first'
