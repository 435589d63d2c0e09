import { defineStatechart, type On } from '../domain/statechart.ts'
import { jobAddress } from '../domain/addresses.ts'
import { SINCE } from '../domain/fold-version.ts'
import { type Claim, CLAIMS_KEPT_MAX, type RecoveryReason } from '../domain/history.ts'
import { emit, send } from '../domain/instruction.ts'

/** An API key. Central stores only its digest. */
export interface ApiKey {
  readonly id: string
  readonly digest: string
  readonly scopes: readonly string[]
  /** The value that the key is derived from. Absent until the first rotation. */
  readonly serial?: string
}

/** Emitted after a root key rotation, so that every central writes the new key to disk. */
export const ROOT_KEY_ROTATED = 'cluster.key-rotated'

export interface Freeze {
  readonly by: string
  /** Wall-clock time. */
  readonly atMs: number
  /**
   * Journal time at which rollout deadlines stopped. Absent before fold version 5, when deadlines kept running during
   * a freeze.
   */
  readonly sinceMs?: number
  /** Set if the freeze started as an automatic one. It becomes manual when a user freezes the cluster as well. */
  readonly thaws?: ThawMode
  /** The late node whose newer values caused an automatic freeze. */
  readonly node?: string
}

/** Whether central ends a takeover's freeze once no running value would change, or only a user does. */
export type ThawMode = 'automatically' | 'manually'

export type AccessMode = {
  readonly strict: boolean
  /** The team that has the permissions of the root key. */
  readonly operators: string | null
  /** The first record of fold version 36. Later keys and Teams have strict access, even without `strict`. */
  readonly closedSeq?: number
  /** The Teams that existed at `closedSeq`. Their SSO users are exempt until the cluster is `strict`. */
  readonly exemptTeams?: readonly string[]
  /** An earlier leader had `operators`. Roles keep applying without that team. */
  readonly hadOperators?: true
}

export interface ClusterContext {
  readonly id: string
  readonly keys: readonly ApiKey[]
  readonly frozen: Freeze | null
  /** Jobs that wait for the thaw, in arrival order. */
  readonly waiting: readonly string[]
  /** The most recent leadership claims, oldest first. Absent before fold version 7. */
  readonly claims?: readonly Claim[]
  /** Set in recovery mode, in which centrals accept no nodes and no writes. */
  readonly looking?: RecoveryReason | undefined
  /** Sequence number of the last takeover. */
  readonly takenOverSeq?: number
  /** From a default takeover until a user thaws. A node that reports newer values then freezes the cluster. */
  readonly keepsRunningValues?: boolean
  /** Future link addresses of central. Agents receive them in addition to the current ones. */
  readonly announced?: readonly string[]
  /** Absent before fold version 12. */
  readonly access?: AccessMode
}

export type ClaimRole = RecoveryReason | 'take-over'

type ClusterEvent =
  /** Starts a leadership term. Without `role`, recovery mode is unchanged. */
  | {
      readonly type: 'BEGAN'
      readonly role?: ClaimRole
      readonly access?: AccessMode
      readonly keepsRunningValues?: true
    }
  | { readonly type: 'CLAIMED' }
  | { readonly type: 'ANNOUNCE'; readonly addresses: readonly string[] }
  | { readonly type: 'ROTATE_KEY'; readonly id: string; readonly digest: string; readonly serial: string }
  | { readonly type: 'FREEZE'; readonly by: string; readonly isAutomatic?: true; readonly node?: string }
  | { readonly type: 'THAW'; readonly by: string; readonly isAutomatic?: true }
  | { readonly type: 'ENTER'; readonly job: string }
  | { readonly type: 'WITHDRAW'; readonly job: string }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly cluster: ClusterEvent
  }
  interface Inputs {
    readonly cluster: Pick<ClusterContext, 'id' | 'keys'>
  }
}

const ROTATE_KEY = { actions: ['replaceKey', 'announceKey'] } as const

/**
 * Cluster-wide state, including the freeze barrier that every job passes just before its rollout. Rollbacks bypass the
 * barrier.
 */
export const clusterStatechart = defineStatechart<ClusterContext>()({
  kind: 'cluster',
  name: 'cluster@1',
  initialContext: input => ({
    ...input,
    frozen: null,
    waiting: [],
  }),
  config: {
    initial: 'open',
    on: {
      BEGAN: { actions: ['recordLeadershipClaim', 'announceRole'] },
      ANNOUNCE: { actions: 'setAnnouncedAddresses' },
    },
    states: {
      open: {
        on: {
          ENTER: { actions: 'admitJob' },
          ROTATE_KEY,
          FREEZE: { target: 'frozen', actions: ['setFreeze', 'announceFreeze'] },
        },
      },
      frozen: {
        on: {
          ENTER: { actions: ['addWaitingJob', 'reportFrozen'] },
          WITHDRAW: { actions: 'removeWaitingJob' },
          ROTATE_KEY,
          CLAIMED: { actions: 'recordDeadlinesStopped' },
          FREEZE: { guard: 'replacesAutomaticFreeze', actions: ['makeFreezeManual', 'announceFreeze'] },
          THAW: { target: 'open', actions: ['announceThaw', 'admitWaitingJobs', 'clearFreeze'] },
        },
      },
    },
  },
  guards: {
    replacesAutomaticFreeze: ({ frozen }, { isAutomatic }: On<ClusterEvent, 'FREEZE'>) =>
      frozen?.thaws === 'automatically' && isAutomatic === undefined,
  },
  updates: {
    setFreeze: (_, { by, isAutomatic, node, at }: On<ClusterEvent, 'FREEZE'>) => ({
      frozen: {
        by,
        atMs: at.wallMs,
        ...(at.fold < SINCE.freezeStopsDeadlines ? {} : { sinceMs: at.timeMs }),
        ...(isAutomatic && { thaws: 'automatically' as const }),
        ...(node !== undefined && { node }),
      },
    }),
    makeFreezeManual: ({ frozen }, { by }: On<ClusterEvent, 'FREEZE'>) => ({
      frozen: frozen && { ...frozen, by, thaws: 'manually' as const },
    }),
    // The first record of fold version 5 is a claim. An older freeze stops rollout deadlines from that record on.
    recordDeadlinesStopped: ({ frozen }, { at }: On<ClusterEvent, 'CLAIMED'>) =>
      frozen === null || frozen.sinceMs !== undefined ? {} : { frozen: { ...frozen, sinceMs: at.timeMs } },
    recordLeadershipClaim: (
      { claims = [], keepsRunningValues: wasKeeping },
      { role, access, keepsRunningValues, at }: On<ClusterEvent, 'BEGAN'>,
    ) => ({
      ...(role === 'take-over' &&
        (keepsRunningValues ?? wasKeeping) && { keepsRunningValues: !!keepsRunningValues }),
      ...(access && { access }),
      claims: [...claims, { seq: at.seq, wallMs: Math.floor(at.wallMs) }].slice(-CLAIMS_KEPT_MAX),
      ...(role === 'take-over' ? { looking: undefined, takenOverSeq: at.seq } : role && { looking: role }),
    }),
    replaceKey: ({ keys }, { id, digest, serial }: On<ClusterEvent, 'ROTATE_KEY'>) => ({
      keys: keys.map(key => (key.id === id ? { ...key, digest, serial } : key)),
    }),
    setAnnouncedAddresses: (_, { addresses }: On<ClusterEvent, 'ANNOUNCE'>) => ({
      announced: addresses,
    }),
    clearFreeze: ({ keepsRunningValues }, { isAutomatic }: On<ClusterEvent, 'THAW'>) => ({
      frozen: null,
      waiting: [],
      ...(keepsRunningValues && !isAutomatic && { keepsRunningValues: false }),
    }),
    addWaitingJob: ({ waiting }, event: On<ClusterEvent, 'ENTER'>) => ({ waiting: [...waiting, event.job] }),
    removeWaitingJob: ({ waiting }, event: On<ClusterEvent, 'WITHDRAW'>) => ({
      waiting: waiting.filter(id => id !== event.job),
    }),
  },
  instructions: {
    admitJob: (_, event: On<ClusterEvent, 'ENTER'>) => send(jobAddress(event.job), { type: 'ADMITTED' }),
    reportFrozen: (_, event: On<ClusterEvent, 'ENTER'>) => send(jobAddress(event.job), { type: 'FROZEN' }),
    admitWaitingJobs: ({ waiting }) => waiting.map(job => send(jobAddress(job), { type: 'ADMITTED' })),
    announceFreeze: (_, event: On<ClusterEvent, 'FREEZE'>) => [
      { do: 'reply', body: null },
      emit('cluster.frozen', { by: event.by }),
    ],
    announceRole: (_, { role }: On<ClusterEvent, 'BEGAN'>) => {
      if (role === undefined) return []
      return role === 'take-over' ? emit('cluster.taken-over', {}) : emit('cluster.looking', { why: role })
    },
    announceKey: (_, { id }: On<ClusterEvent, 'ROTATE_KEY'>) => emit(ROOT_KEY_ROTATED, { id }),
    announceThaw: () => [{ do: 'reply', body: null }, emit('cluster.thawed', {})],
  },
})
