import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { messageKind } from '../world/simulated-link.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import type { WireMessage } from '../world/world.ts'
import { type FaultDefinitions, seconds } from './fault-definition.ts'

/** Message types at which a link can be cut. */
const CUT_AT = [
  'redeem',
  'redeemed',
  'hello',
  'welcome',
  'desire',
  'report',
  'recorded',
  'fetch',
  'chunk',
] as const

/** Faults of the links between agents and central. */
export const LINK_FAULTS: FaultDefinitions<{
  /** Drops the connection at a message of this type, either in transit or after receipt but before the response. */
  'cut-link': {
    readonly machine: string
    readonly at: (typeof CUT_AT)[number]
    readonly when: 'sent' | 'got'
    /** Number of matching messages to let through first. */
    readonly after: number
    readonly forMs: number
  }
  /** The link's buffers accept only the smallest messages. */
  'full-link': { readonly machine: string; readonly forMs: number }
  'spoilt-bundles': { readonly machine: string; readonly forMs: number }
  /** A deposed leader responds to the agent instead of the real leader. */
  'stale-central': { readonly machine: string; readonly forMs: number }
}> = {
  'cut-link': {
    draw: draw => ({
      machine: draw.node().name,
      at: draw.pick(CUT_AT),
      when: draw.pick(['sent', 'got']),
      // Favour 0, so that rare message types are cut at their first occurrence.
      after: draw.integer(2) * draw.integer(6),
      forMs: draw.exponentialMs(15_000),
    }),
    describe: ({ machine, at, when }) =>
      `the link of ${machine} drops ${when === 'sent' ? 'before' : 'after'} a ${at} message arrives`,
    inject({ cluster: { world }, recordInstant, armFor }, { machine, at, when, after, forMs }) {
      let left = after
      const cut = ({ from, to, isSent, bytes }: WireMessage): boolean => {
        if (isSent !== (when === 'sent') || messageKind(bytes) !== at) return false
        if (from.machine.name !== machine && to.machine.name !== machine) return false
        if (left-- > 0) return false
        world.cuts.delete(cut)
        recordInstant()
        return true
      }
      world.cuts.add(cut)
      armFor(forMs, () => world.cuts.delete(cut))
    },
  },
  'full-link': {
    draw: draw => ({ machine: draw.node().name, forMs: draw.exponentialMs(2_000) }),
    describe: ({ machine, forMs }) => `the link buffers of ${machine} are almost full for ${seconds(forMs)}`,
    inject: ({ cluster: { network, world }, recordLasting }, { machine, forMs }) =>
      recordLasting(forMs, network.linkFaults.jam(machine, world.nowMs)),
  },
  'spoilt-bundles': {
    draw: draw => ({ machine: draw.node().name, forMs: draw.exponentialMs(8_000) }),
    describe: ({ machine, forMs }) =>
      `bundles reach ${machine} with a flipped bit for ${seconds(forMs)}, then admins retry`,
    inject({ cluster, recordLasting }, { machine, forMs }) {
      const { corrupters } = cluster.network.linkFaults
      corrupters.set(machine, corrupt)
      recordLasting(forMs, () => {
        corrupters.delete(machine)
        for (const { name } of cluster.topology.groups)
          cluster.central
            .request(cluster.admin, control => control.rollout(name, 'retry', adminCaller('admin')))
            .catch((error: unknown) =>
              cluster.world.record('admin', `retry of ${name} was rejected: ${String(error)}`),
            )
      })
    },
  },
  'stale-central': {
    draw: draw => ({ machine: draw.node().name, forMs: draw.exponentialMs(5_000) }),
    describe: ({ machine, forMs }) =>
      `a deposed leader responds to the agent of ${machine} for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { machine, forMs }) {
      const undo = cluster.staleCentral.redirect(machine)
      if (undo !== undefined) recordLasting(forMs, undo)
    },
  },
}

/** Flips one bit of a bundle chunk. */
function corrupt(message: Uint8Array): void {
  if (messageKind(message) !== 'chunk') return
  const { bytes } = decodeCbor(message) as { readonly bytes: Uint8Array }
  const at = Buffer.from(message.buffer, message.byteOffset, message.length).indexOf(bytes)
  if (bytes.length > 0) message[at] = (message[at] ?? 0) ^ 1
}
