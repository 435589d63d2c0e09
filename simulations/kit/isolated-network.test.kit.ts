import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { ChildProgram } from './child-program.test.kit.ts'
import type { KubernetesApi } from './kubernetes-api.test.kit.ts'
import { findProgram } from './system-program.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

const NEW_NETWORK = ['--user', '--map-root-user', '--net']

/** Forwards connections from the first address to the second. Both are JSON. */
const RELAY = `const [from, to] = process.argv.slice(1).map(one => JSON.parse(one))
net.createServer({ noDelay: true }, client => stream.pipeline(client, net.connect({ ...to, noDelay: true }), client, () => {}))
  .listen(from, () => console.log('listening'))`

export function canIsolateNetwork(): boolean {
  const hasPrograms = ['ip', 'nsenter'].every(name => findProgram(name) !== undefined)
  return hasPrograms && spawnSync('unshare', [...NEW_NETWORK, 'true']).status === 0
}

/**
 * Creates a network namespace that has only loopback and a relay to the API server, for a controller that listens on
 * every interface. Returns a function that starts a program there.
 */
export async function isolatedNetwork(t: TeardownContext, { kubeconfig }: KubernetesApi) {
  const home = tempDir(t)
  const { port } = new URL(JSON.parse(readFileSync(kubeconfig, 'utf8')).clusters[0].cluster.server)
  const tcp = JSON.stringify({ host: '127.0.0.1', port: Number(port) })
  const socket = JSON.stringify({ path: join(home, 'api.sock') })
  const outside = new ChildProgram(t, process.execPath, ['-e', RELAY, socket, tcp])
  const withLoopback = ['sh', '-c', '"$0" link set lo up && exec "$@"', findProgram('ip') ?? 'ip']
  const relay = [process.execPath, '-e', RELAY, tcp, socket]
  const inside = new ChildProgram(t, 'unshare', [...NEW_NETWORK, ...withLoopback, ...relay])
  for (const one of [outside, inside]) await one.waitForOutput(/^listening/)
  const enter = [`--target=${inside.pid}`, '--user', '--net', '--preserve-credentials']
  return (program: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) =>
    new ChildProgram(t, 'nsenter', [...enter, program, ...args], {
      cwd: home,
      env: { HOME: home, TMPDIR: home, KUBECONFIG: kubeconfig, ...env },
      logsToFile: true,
    })
}
