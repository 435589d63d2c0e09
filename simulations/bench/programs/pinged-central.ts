import { createInterface } from 'node:readline'
import { AgentLinks } from '../../../runtime/server/central/link-host/agent-links.ts'
import { PING_INTERVAL_MS_MAX } from '../../../runtime/server/central/link-host/link-host-options.ts'

// Runs `weighed-central`, and lets each node whose name starts with `rare` ping as rarely as in a large fleet. On the
// input line `resting`, it prints the number of nodes that do.

const resting = new Set<string>()
// oxlint-disable-next-line typescript/unbound-method
const { grantPingDelay } = AgentLinks.prototype
AgentLinks.prototype.grantPingDelay = function (node: string): number {
  const restMs = node.startsWith('rare') ? grantPingDelay.call(this, node, PING_INTERVAL_MS_MAX) : 0
  if (restMs > 0) resting.add(node)
  return restMs
}
createInterface({ input: process.stdin }).on('line', line => {
  if (line === 'resting') process.stdout.write(`resting ${resting.size}\n`)
})

await import('./weighed-central.ts')
