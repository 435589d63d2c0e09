/**
 * A sample checkout service that reads its limits from Konorkestra. It connects to the agent, reads values
 * synchronously, rejects invalid revisions, applies changes, serves HTTP, and closes the connection at shutdown.
 *
 * Run it on a node with an agent: `node build/docs/examples/checkout/checkout.js GROUP NAME`. Set KONOR_SOCKET
 * if the agent's socket is not at the default path. The service prints one JSON line for each event.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import process from 'node:process'
import { connect } from '../../../agent/sdk/index.ts'

const [, , group = 'checkout', name = 'checkout'] = process.argv

const konor = await connect({ group, process: name })

// Validates a revision before the agent activates it. The `strong` policy waits for this on every node.
konor.onPrepare(({ next }) => {
  const limit = next.values['rate-limit']
  return typeof limit === 'number' && limit > 0
    ? undefined
    : { reject: `rate-limit ${String(limit)} is not positive` }
})

// Runs after the SDK swaps the snapshot. Throwing rejects the revision, with the message as the reason.
konor.onChange(async ({ changes }) => {
  if (konor.get('payment-provider', 'acme') === 'broken') {
    const reason = 'payment provider "broken" is unreachable'
    logEvent('refused', { reason })
    throw new Error(reason)
  }
  logEvent('applied', { keys: changes.map(({ key }) => key) })
})

// The SDK counts the requests of this server. An unknown provider crashes nothing, but every payment fails.
const server = createServer((request, response) => {
  // Express sets this field for each route. Without it, central sees only a hash of the path.
  Object.assign(request, { route: { path: '/pay' } })
  response.writeHead(konor.get('payment-provider', 'acme') === 'acme' ? 200 : 502).end()
})
await once(server.listen(0, '127.0.0.1'), 'listening')
logEvent('started', { port: (server.address() as AddressInfo).port })

for (const signal of ['SIGTERM', 'SIGINT'] as const) {
  process.once(signal, () => {
    void konor.close().then(() => process.exit(0))
  })
}

function logEvent(event: string, more: object = {}): void {
  const { revision, stale, values } = konor.snapshot
  const line = { event, process: name, revision, stale, values, ...more }
  process.stdout.write(`${JSON.stringify(line)}\n`)
}
