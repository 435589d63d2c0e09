// One step of a member: the inputs that a host gives it, and the outputs and events that it answers with.

import type { MemberAddress, MemberId, Message, Sender } from './messages.ts'

/** `nowMs` is monotonic time of the host, any start; it never goes back, and the wall clock has no part in it. */
interface Timed {
  readonly nowMs: number
}

/** What a member is told by its host. */
export type Input =
  | (Timed & {
      /** A message whose sender the host has authenticated. */
      readonly kind: 'message'
      readonly from: Sender
      readonly message: Message
    })
  | (Timed & {
      /**
       * Time has passed. Given at `nextWakeMs` or later, and only after every datagram that had arrived was given as a
       * message: nothing is decided by a deadline while an answer lies unread.
       */
      readonly kind: 'tick'
      /** How late the host's event loop ran since the tick before; 0 when it ran in time. */
      readonly loopLagMs: number
    })
  | (Timed & {
      /** What came of a `stream-probe`; may be left out when nothing came of it in its time. */
      readonly kind: 'stream-probed'
      readonly seq: number
      /** The member that answered, authenticated; absent when nobody did. */
      readonly answeredBy?: { readonly id: MemberId; readonly epoch: number; readonly incarnation: number }
    })
  | (Timed & {
      /** The operating system refused to send there. */
      readonly kind: 'send-failed'
      readonly to: MemberAddress
    })
  | (Timed & {
      /** The machine slept: wall and monotonic time drifted apart. */
      readonly kind: 'suspended'
    })
  | (Timed & {
      /** Asks the seeds to let it in; repeated until one of them answers. */
      readonly kind: 'join'
      readonly seeds: readonly MemberAddress[]
    })
  | (Timed & {
      /** Says farewell: others will call it left, not dead. */
      readonly kind: 'leave'
    })
  | (Timed & {
      /** What is new about this member. Another address or metadata makes a new incarnation; a heartbeat does not. */
      readonly kind: 'describe'
      readonly address?: MemberAddress
      readonly metaHash?: string
      readonly heartbeat?: Uint8Array
    })
  | (Timed & {
      /** Tells everyone a small fact of the application. */
      readonly kind: 'broadcast'
      readonly name: string
      readonly payload: Uint8Array
    })

/** What the host is to do, in this order. Nothing of it must succeed. */
export type Output =
  | {
      readonly kind: 'datagram'
      readonly to: MemberAddress
      readonly message: Message
    }
  | {
      /** A message that may outgrow a datagram. */
      readonly kind: 'stream'
      readonly to: MemberAddress
      readonly message: Message
    }
  | {
      /** Connect, ask which member is there, and give `stream-probed` with the same `seq`, within `timeoutMs`. */
      readonly kind: 'stream-probe'
      readonly to: MemberAddress
      readonly seq: number
      readonly targetId: MemberId
      readonly timeoutMs: number
    }

/** What came of one input. */
export interface StepResult {
  readonly outputs: readonly Output[]
  readonly events: readonly MemberEvent[]
  /** When the next tick is due, not before the time of this input; `Infinity` after the member has left. */
  readonly nextWakeMs: number
}

/** What is known of a member when something happens to it. */
export interface MemberView {
  readonly id: MemberId
  readonly epoch: number
  readonly incarnation: number
  readonly address: MemberAddress
  readonly metaHash?: string
}

export type ConflictReason =
  /** Someone else runs under our own id. */
  | 'own-id-in-use'
  /** Others know a later boot of ours than this one: the epoch was not persisted, or the disk was restored. */
  | 'own-epoch-behind'
  /** A member speaks from an address that is not the one it announced. */
  | 'address-differs'
  /** Another member answers at the address of the one that was asked. */
  | 'address-reused'
  /** A record does not carry the signature of its subject. */
  | 'forged'

/** What happened, as this member sees it. Only `MEMBER_JOINED` brings a member into being. */
export type MemberEvent =
  | { readonly type: 'MEMBER_JOINED'; readonly member: MemberView }
  /** A suspect refuted, or a dead or left member is back. */
  | { readonly type: 'MEMBER_ALIVE'; readonly member: MemberView }
  | { readonly type: 'MEMBER_SUSPECT'; readonly member: MemberView; readonly accusers: readonly MemberId[] }
  | { readonly type: 'MEMBER_DEAD'; readonly member: MemberView; readonly accusers: readonly MemberId[] }
  | { readonly type: 'MEMBER_LEFT'; readonly member: MemberView }
  /** Epoch, address or metadata of a living member changed. */
  | { readonly type: 'MEMBER_UPDATED'; readonly member: MemberView }
  /** The tombstone was cleared away: the member is forgotten. */
  | { readonly type: 'MEMBER_REAPED'; readonly id: MemberId }
  | {
      readonly type: 'MEMBER_CONFLICT'
      readonly id: MemberId
      readonly reason: ConflictReason
      readonly address?: MemberAddress
    }
  /** Statistics that came with a ping or an ack; the round trip where it was measured. */
  | {
      readonly type: 'HEARTBEAT_RECEIVED'
      readonly id: MemberId
      readonly heartbeat: Uint8Array
      readonly roundTripMs?: number
      readonly loopLagMs?: number
    }
  | {
      readonly type: 'EVENT_RECEIVED'
      readonly author: MemberId
      readonly lamport: number
      readonly name: string
      readonly payload: Uint8Array
    }
  /** A probe ended; `reached` says how, absent when it failed. */
  | {
      readonly type: 'PROBE_ENDED'
      readonly id: MemberId
      readonly reached?: 'directly' | 'through-helper' | 'by-stream'
      readonly roundTripMs?: number
    }
  /** A seed let us in. */
  | { readonly type: 'SELF_WELCOMED'; readonly by: MemberId }
  /** Others accused us; we objected with this incarnation. */
  | { readonly type: 'SELF_REFUTED'; readonly incarnation: number }
  /** We stood still and gave nobody the blame. */
  | { readonly type: 'SELF_STALLED'; readonly lagMs: number }
  /** The farewell is out; the host may close. */
  | { readonly type: 'SELF_LEFT' }
