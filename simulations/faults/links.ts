import { decodeCbor } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import { messageKind } from '../world/simulated-link.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import type { WireMessage } from '../world/world.ts'
import { type Recipes, seconds } from './recipe.ts'

/** Messages at which a link breaks. */
export const CUT_AT = [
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

/** What goes wrong on links between agents and central. */
export const LINK_FAULTS: Recipes<{
  /** The connection is lost at a message of that name: on its way, or when its receiver has it and cannot answer. */
  'cut-link': {
    readonly machine: string
    readonly at: (typeof CUT_AT)[number]
    readonly when: 'sent' | 'got'
    /** So many of these pass before. */
    readonly after: number
    readonly forMs: number
  }
  /** Nothing but the smallest messages is taken. */
  'full-link': { readonly machine: string; readonly forMs: number }
  'spoilt-bundles': { readonly machine: string; readonly forMs: number }
  /** A central that was deposed answers the agent in the place of the one that leads. */
  'stale-central': { readonly machine: string; readonly forMs: number }
}> = {
  'cut-link': {
    draw: draw => ({
      machine: draw.node().name,
      at: draw.pick(CUT_AT),
      when: draw.pick(['sent', 'got']),
      // A first message that is lost is one that many others follow: the rare ones are cut at once.
      after: draw.integer(2) * draw.integer(6),
      forMs: draw.around(15_000),
    }),
    tell: ({ machine, at, when }) =>
      `the link of ${machine} drops ${when === 'sent' ? 'before' : 'after'} a ${at} message arrives`,
    begin({ cluster: { world }, once, waits }, { machine, at, when, after, forMs }) {
      let left = after
      const cut = ({ from, to, isSent, bytes }: WireMessage): boolean => {
        if (isSent !== (when === 'sent') || messageKind(bytes) !== at) return false
        if (from.machine.name !== machine && to.machine.name !== machine) return false
        if (left-- > 0) return false
        world.cuts.delete(cut)
        once()
        return true
      }
      world.cuts.add(cut)
      waits(forMs, () => world.cuts.delete(cut))
    },
  },
  'full-link': {
    draw: draw => ({ machine: draw.node().name, forMs: draw.around(2_000) }),
    tell: ({ machine, forMs }) => `the link buffers of ${machine} are almost full for ${seconds(forMs)}`,
    begin: ({ cluster: { network, world }, lasts }, { machine, forMs }) =>
      lasts(forMs, network.troubles.jam(machine, world.nowMs)),
  },
  'spoilt-bundles': {
    draw: draw => ({ machine: draw.node().name, forMs: draw.around(8_000) }),
    tell: ({ machine, forMs }) =>
      `bundles reach ${machine} with a flipped bit for ${seconds(forMs)}, then admins retry`,
    begin({ cluster, id, lasts }, { machine, forMs }) {
      const { spoils } = cluster.network.troubles
      spoils.set(machine, spoil)
      lasts(forMs, () => {
        spoils.delete(machine)
        for (const { name } of cluster.topology.groups)
          cluster.central
            .request(cluster.admin, control => control.rollout(name, 'retry', adminCaller(id)))
            .catch((error: unknown) =>
              cluster.world.tell('admin', `retry of ${name} was rejected: ${String(error)}`),
            )
      })
    },
  },
  'stale-central': {
    draw: draw => ({ machine: draw.node().name, forMs: draw.around(5_000) }),
    tell: ({ machine, forMs }) =>
      `a deposed leader responds to the agent of ${machine} for ${seconds(forMs)}`,
    begin({ cluster, lasts }, { machine, forMs }) {
      const undo = cluster.staleCentral.answers(machine)
      if (undo !== undefined) lasts(forMs, undo)
    },
  },
}

/** One bit of a bundle differs from what its sender had stored. */
function spoil(message: Uint8Array): void {
  if (messageKind(message) !== 'chunk') return
  const { bytes } = decodeCbor(message) as { readonly bytes: Uint8Array }
  const at = Buffer.from(message.buffer, message.byteOffset, message.length).indexOf(bytes)
  if (bytes.length > 0) message[at] = (message[at] ?? 0) ^ 1
}
