import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import type { LocalMessage } from '../world/world.ts'
import type { FaultDefinitions, Injection } from './fault-definition.ts'

/** `refusal` appears twice because rejections are rare and the most harmful to lose. */
const LOSABLE_MESSAGES = ['hello', 'refusal', 'consent', 'refusal', 'receipt', 'change', 'prepare'] as const
/** The agent notices a cut connection immediately, or later if a child process holds it open. */
const LAG_MS_MAX = 4_000
const WAIT_MS = 30_000

/** Faults of the socket between an agent and a local process. */
export const SOCKET_FAULTS: FaultDefinitions<{
  /**
   * Drops a message and its connection. `refusal` and `consent` are negative and positive acknowledgements. `receipt`
   * is the agent's response to one.
   */
  'cut-socket': { readonly machine: string; readonly at: (typeof LOSABLE_MESSAGES)[number] }
  /** Drops a process's connection. The agent notices later, possibly after the process has reconnected. */
  'cut-connection': { readonly program: string; readonly lagMs: number }
  /** A process exits cleanly just as a change is sent to it, and restarts later. */
  parting: { readonly machine: string; readonly downMs: number }
}> = {
  'cut-socket': {
    draw: draw => ({ machine: draw.node().name, at: draw.pick(LOSABLE_MESSAGES) }),
    describe: ({ machine, at }) =>
      `a connection between the agent and a process on ${machine} drops, and a ${at} message is lost`,
    inject(injection, { machine, at }) {
      let ackConnection: unknown
      armOnMessage(injection, machine, ({ end, connection }, body) => {
        const isReceipt = end === 'server' && body['ok'] === true && ackConnection === connection
        if (end === 'client') ackConnection = body['op'] === 'ack' ? connection : undefined
        return at === (isReceipt ? 'receipt' : nameOf(body)) ? 'lost' : undefined
      })
    },
  },
  'cut-connection': {
    draw: draw => ({ program: draw.process(), lagMs: draw.integer(2) * draw.integer(LAG_MS_MAX) }),
    describe: ({ program, lagMs }) =>
      `the connection of ${program} drops, and its agent notices ${lagMs} ms later`,
    inject({ cluster, recordInstant }, { program, lagMs }) {
      const [node = ''] = program.split('/')
      if ((cluster.machines.get(node)?.sockets.cut(program, lagMs) ?? 0) > 0) recordInstant()
    },
  },
  parting: {
    draw: draw => ({ machine: draw.node().name, downMs: draw.exponentialMs(1_000) }),
    describe: ({ machine }) => `a process on ${machine} exits cleanly just as it receives a change`,
    inject(injection, { machine, downMs }) {
      const { world, processes } = injection.cluster
      armOnMessage(injection, machine, ({ client }, { event }) => {
        const process = processes.get(client.name)
        if (process === undefined || event !== 'change') return undefined
        world.after(0, () => void process.stop().then(() => world.after(downMs, () => process.start())))
        return 'taken'
      })
    },
  },
}

type Body = { readonly [field: string]: unknown }

/** Arms a fault until `matches` selects a socket message on the machine. */
function armOnMessage(
  { cluster, recordInstant, armFor }: Injection,
  machine: string,
  matches: (message: LocalMessage, body: Body) => 'lost' | 'taken' | undefined,
): void {
  const { localCuts } = cluster.world
  const cut = (message: LocalMessage): boolean => {
    if (message.what !== 'sent' || message.server.machine.name !== machine) return false
    const outcome = matches(message, decodeCbor((message.bytes ?? EMPTY).subarray(4)) as Body)
    if (outcome === undefined) return false
    localCuts.delete(cut)
    recordInstant()
    return outcome === 'lost'
  }
  localCuts.add(cut)
  armFor(WAIT_MS, () => localCuts.delete(cut))
}

function nameOf({ op, event, outcome }: Body): unknown {
  if (op === 'ack') return outcome === 'ok' ? 'consent' : 'refusal'
  return op ?? event
}

/** A frame that holds an empty map. */
const EMPTY = Uint8Array.of(0, 0, 0, 1, 0xa0)
