import { decodeCbor } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import type { LocalMessage } from '../world/world.ts'
import type { Recipes, Strike } from './recipe.ts'

/** Refusals are rare, and the worst to lose: they have two places. */
const LOST_AT = ['hello', 'refusal', 'consent', 'refusal', 'receipt', 'change', 'prepare'] as const
/** A connection that is cut is heard of at once, or as much later as a child holds it open. */
const LAG_MS_MAX = 4_000
const WAIT_MS = 30_000

/** What is lost between an agent and a process of its machine. */
export const SOCKET_FAULTS: Recipes<{
  /**
   * A message is lost with its connection. `refusal` and `consent` are acknowledgements, `receipt` is what the agent
   * answers to one.
   */
  'cut-socket': { readonly machine: string; readonly at: (typeof LOST_AT)[number] }
  /** A process loses its connection, and its agent hears of that later: it may have a new one by then. */
  'cut-connection': { readonly program: string; readonly lagMs: number }
  /** A process ends in good order just when it is to be told of a change, and is started again later. */
  parting: { readonly machine: string; readonly downMs: number }
}> = {
  'cut-socket': {
    draw: draw => ({ machine: draw.node().name, at: draw.pick(LOST_AT) }),
    tell: ({ machine, at }) =>
      `a connection between the agent and a process on ${machine} drops, and a ${at} message is lost`,
    begin(strike, { machine, at }) {
      let asked: unknown
      atMessage(strike, machine, ({ end, connection }, body) => {
        const isReceipt = end === 'server' && body['ok'] === true && asked === connection
        if (end === 'client') asked = body['op'] === 'ack' ? connection : undefined
        return at === (isReceipt ? 'receipt' : nameOf(body)) ? 'lost' : undefined
      })
    },
  },
  'cut-connection': {
    draw: draw => ({ program: draw.process(), lagMs: draw.integer(2) * draw.integer(LAG_MS_MAX) }),
    tell: ({ program, lagMs }) =>
      `the connection of ${program} drops, and its agent notices ${lagMs} ms later`,
    begin({ cluster, once }, { program, lagMs }) {
      const [node = ''] = program.split('/')
      if ((cluster.machines.get(node)?.sockets.cut(program, lagMs) ?? 0) > 0) once()
    },
  },
  parting: {
    draw: draw => ({ machine: draw.node().name, downMs: draw.around(1_000) }),
    tell: ({ machine }) => `a process on ${machine} exits cleanly just as it receives a change`,
    begin(strike, { machine, downMs }) {
      const { world, processes } = strike.cluster
      atMessage(strike, machine, ({ client }, { event }) => {
        const process = processes.get(client.name)
        if (process === undefined || event !== 'change') return undefined
        world.after(0, () => void process.stop().then(() => world.after(downMs, () => process.start())))
        return 'taken'
      })
    },
  },
}

type Body = { readonly [field: string]: unknown }

/** Waits until `strikes` finds its message among those that are said on a machine. */
function atMessage(
  { cluster, once, waits }: Strike,
  machine: string,
  strikes: (message: LocalMessage, body: Body) => 'lost' | 'taken' | undefined,
): void {
  const { localCuts } = cluster.world
  const cut = (message: LocalMessage): boolean => {
    if (message.what !== 'said' || message.server.machine.name !== machine) return false
    const struck = strikes(message, decodeCbor((message.bytes ?? EMPTY).subarray(4)) as Body)
    if (struck === undefined) return false
    localCuts.delete(cut)
    once()
    return struck === 'lost'
  }
  localCuts.add(cut)
  waits(WAIT_MS, () => localCuts.delete(cut))
}

function nameOf({ op, event, outcome }: Body): unknown {
  if (op === 'ack') return outcome === 'ok' ? 'consent' : 'refusal'
  return op ?? event
}

/** A frame that holds an empty map. */
const EMPTY = Uint8Array.of(0, 0, 0, 1, 0xa0)
