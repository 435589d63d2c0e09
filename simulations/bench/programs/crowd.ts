import { CENTRAL_BACKOFF, DIAL_TIMEOUT_MS } from '../../../agent/central-link/central-link.ts'
import { decodeToken } from '../../../actors/domain/token.ts'
import { createKeyPair } from '../../../runtime/network/links/secret-stream.ts'
import { createTcpTransport } from '../../../runtime/network/links/tcp-link.ts'
import { createReconnectingLink } from '../../../runtime/network/links/reconnecting-link.ts'
import { nodeRandom } from '../../../runtime/lib/ports/node/node-random.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { CrowdAgent, type CrowdNode } from './crowd-agent.ts'

// crowd PREFIX COUNT TOKEN[,TOKEN…] [serve-requests [one-group-each [print-arrivals]]]
//
// Simulates COUNT agents in one process, each with its own key and link. They reconnect with an agent's backoff.
// Prints `up` whenever all have reported on their current link, and `lost` for each link that closes after that report.
// With `print-arrivals`, it prints `applied GROUP NANOSECONDS` for each revision, by the machine's monotonic clock.

/** Maximum number of concurrent joins. */
const JOINING_MAX = 16

const [, , prefix = '', count = '0', text = '', mode, spread, output] = process.argv
const tokens = text.split(',').map(one => decodeToken(one))
const [token = decodeToken(text)] = tokens
let next = 0
let linked = 0

function printArrival(group: string): void {
  process.stdout.write(`applied ${group} ${process.hrtime.bigint()}\n`)
}

/** Keeps one agent connected. */
function stayLinked(name: string, onLinked: () => void): void {
  const node: CrowdNode = {
    name,
    keyPair: createKeyPair(),
    tokens: spread === 'one-group-each' ? [tokens[next % tokens.length] ?? token] : [...tokens],
    cluster: token.cluster,
    servesRequests: mode === 'serve-requests',
    groups: new Map(),
    ...(output === 'print-arrivals' && { onApplied: printArrival }),
    seq: 0,
  }
  let isLinked = false
  const onRecorded = (): void => {
    if (isLinked) return
    isLinked = true
    if (++linked === Number(count)) process.stdout.write('up\n')
    onLinked()
  }
  createReconnectingLink({
    transport: createTcpTransport(),
    dial: {
      address: token.address,
      keyPair: node.keyPair,
      remotePublicKey: token.key,
      timeoutMs: DIAL_TIMEOUT_MS,
    },
    clock: nodeClock,
    random: nodeRandom,
    backoff: CENTRAL_BACKOFF,
    onLink: link => new CrowdAgent(link, node, onRecorded),
    onDown() {
      if (!isLinked) return
      isLinked = false
      linked--
      process.stdout.write('lost\n')
    },
  })
}

async function join(): Promise<void> {
  while (next < Number(count)) await new Promise<void>(resolve => stayLinked(`${prefix}-${next++}`, resolve))
}

await Promise.all(Array.from({ length: JOINING_MAX }, join))
