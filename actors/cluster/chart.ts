import { defineChart } from '../vocabulary/chart.ts'
import { jobAddress } from '../vocabulary/addresses.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { type Claim, CLAIMS_KEPT_MAX, type WhyLooking } from '../vocabulary/history.ts'
import { emit, type Stamp, tell } from '../vocabulary/instruction.ts'

/** An API key: only its digest is kept. */
export interface ApiKey {
  readonly id: string
  readonly digest: string
  readonly scopes: readonly string[]
  /** What the key is derived from since it was rotated; left out before that. */
  readonly serial?: string
}

/** Told when the first key of the cluster was replaced: centrals write the new one down. */
export const FIRST_KEY_ROTATED = 'cluster.key-rotated'

export interface Freeze {
  readonly by: string
  /** Wall clock. */
  readonly atMs: number
  /** Journal time since when rollouts stand still. Before fold version 5 there is none, and their time runs on. */
  readonly sinceMs?: number
}

/** The leader's `--strict-access` and `--operators`. */
export type AccessMode = {
  readonly strict: boolean
  /** The team that may do what the root key may. */
  readonly operators: string | null
}

export interface ClusterContext {
  readonly id: string
  readonly keys: readonly ApiKey[]
  readonly frozen: Freeze | null
  /** Jobs that wait for the thaw, in the order they came. */
  readonly waiting: readonly string[]
  /** The newest leaderships, the oldest first; left out before fold version 7. */
  readonly claims?: readonly Claim[]
  /** Set while its centrals take no node and no write. */
  readonly looking?: WhyLooking | undefined
  /** The record in which somebody last let this journal take the fleet over. */
  readonly takenOverSeq?: number
  /** Where central is about to move: agents are told these link addresses beside the present ones. */
  readonly announced?: readonly string[]
  /** Absent before fold version 12. */
  readonly access?: AccessMode
}

/** A leadership begins. Without `role` the cluster looks, or does not, as before. */
interface Began {
  readonly role?: WhyLooking | 'take-over'
  readonly access?: AccessMode
  readonly at: Stamp
}

const ROTATE_KEY = { actions: ['replaceKey', 'announceKey'] }

/** The gate that every job passes just before it rolls: closed while frozen. A rollback does not come this way. */
export const clusterChart = defineChart<ClusterContext>({
  kind: 'cluster',
  name: 'cluster@1',
  initialContext: input => ({
    ...(input as unknown as Pick<ClusterContext, 'id' | 'keys'>),
    frozen: null,
    waiting: [],
  }),
  config: {
    initial: 'open',
    on: { BEGAN: { actions: ['noteClaim', 'announceRole'] }, ANNOUNCE: { actions: 'noteAddresses' } },
    states: {
      open: {
        on: {
          ENTER: { actions: 'admit' },
          ROTATE_KEY,
          FREEZE: { target: 'frozen', actions: ['noteFreeze', 'announceFreeze'] },
        },
      },
      frozen: {
        on: {
          ENTER: { actions: ['keepWaiting', 'tellFrozen'] },
          WITHDRAW: { actions: 'withdraw' },
          ROTATE_KEY,
          CLAIMED: { actions: 'noteStandstill' },
          THAW: { target: 'open', actions: ['announceThaw', 'admitWaiting', 'forgetFreeze'] },
        },
      },
    },
  },
  guards: {},
  updates: {
    noteFreeze: (_, { by, at }: { readonly by: string; readonly at: Stamp }) => ({
      frozen: {
        by,
        atMs: at.wallMs,
        ...((at.fold ?? 0) < SINCE.freezeStopsDeadlines ? {} : { sinceMs: at.timeMs }),
      },
    }),
    // The first record of fold version 5 is a claim: a freeze that is older holds rollouts up from there.
    noteStandstill: ({ frozen }, { at }: { readonly at: Stamp }) =>
      frozen === null || frozen.sinceMs !== undefined ? {} : { frozen: { ...frozen, sinceMs: at.timeMs } },
    noteClaim: ({ claims = [] }, { role, access, at }: Began) => ({
      ...(access && { access }),
      claims: [...claims, { seq: at.seq, wallMs: Math.floor(at.wallMs) }].slice(-CLAIMS_KEPT_MAX),
      ...(role === 'take-over' ? { looking: undefined, takenOverSeq: at.seq } : role && { looking: role }),
    }),
    replaceKey: ({ keys }, { id, digest, serial }: Pick<Required<ApiKey>, 'id' | 'digest' | 'serial'>) => ({
      keys: keys.map(key => (key.id === id ? { ...key, digest, serial } : key)),
    }),
    noteAddresses: (_, { addresses }: { readonly addresses: readonly string[] }) => ({
      announced: addresses,
    }),
    forgetFreeze: () => ({ frozen: null, waiting: [] }),
    keepWaiting: ({ waiting }, event: { readonly job: string }) => ({ waiting: [...waiting, event.job] }),
    withdraw: ({ waiting }, event: { readonly job: string }) => ({
      waiting: waiting.filter(id => id !== event.job),
    }),
  },
  instructions: {
    admit: (_, event: { readonly job: string }) => tell(jobAddress(event.job), { type: 'ADMITTED' }),
    tellFrozen: (_, event: { readonly job: string }) => tell(jobAddress(event.job), { type: 'FROZEN' }),
    admitWaiting: ({ waiting }) => waiting.map(job => tell(jobAddress(job), { type: 'ADMITTED' })),
    announceFreeze: (_, event: { readonly by: string }) => [
      { do: 'reply', body: null },
      emit('cluster.frozen', { by: event.by }),
    ],
    announceRole: (_, { role }: Began) => {
      if (role === undefined) return []
      return role === 'take-over' ? emit('cluster.taken-over', {}) : emit('cluster.looking', { why: role })
    },
    announceKey: (_, { id }: { readonly id: string }) => emit(FIRST_KEY_ROTATED, { id }),
    announceThaw: () => [{ do: 'reply', body: null }, emit('cluster.thawed', {})],
  },
})
