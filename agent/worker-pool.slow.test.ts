import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { silentLogger } from '../runtime/lib/ports/logger.ts'
import { noFaults } from '../runtime/lib/ports/fault-points.ts'
import { nodeClock } from '../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../runtime/lib/ports/node/node-random.ts'
import { createMemoryTransport } from '../runtime/network/links/memory-link.ts'
import { ChildProgram } from '../simulations/kit/child-program.test.kit.ts'
import { tempDir } from '../simulations/kit/temp-dir.test.kit.ts'
import { startAgent } from './agent.ts'
import { TestCentral } from './test-central.test.kit.ts'

/** The primary is an instance too, so the process stays connected. Each worker ends as the value `end` specifies. */
const POOL = `
import cluster from 'node:cluster'
import { connect } from '${new URL('sdk/connect.js', import.meta.url).href}'

const konor = await connect({ group: 'web', process: 'shop' })
if (cluster.isPrimary) {
  cluster.on('message', worker => worker.kill())
  cluster.on('exit', () => cluster.fork())
  cluster.fork()
} else
  setInterval(() => {
    const end = konor.get('end', 'never')
    if (end === 'exit') process.exit(0)
    if (end === 'signal') process.send('recycle')
    if (end === 'error') throw new Error('division by zero')
  }, 1_200)
`

test("a value that crashes the workers of Node's cluster fails the node, and recycling them does not", async t => {
  const directory = tempDir(t)
  const transport = createMemoryTransport()
  const central = new TestCentral()
  await central.listen(transport)
  t.teardown(() => central.close())
  const agent = await startAgent({
    dataDir: directory,
    tokens: [central.token('web')],
    name: 'n1',
    labels: {},
    socketPath: join(directory, 'konor.sock'),
    transport,
    version: '1.0.0-test',
    clock: nodeClock,
    random: nodeRandom,
    logger: silentLogger,
    faults: noFaults,
  })
  t.teardown(() => agent.stop())
  const committed = central.generation(1, { end: 'never' })
  central.desire('web', { committed })
  const script = join(directory, 'pool.mjs')
  writeFileSync(script, POOL)
  const env = { ...process.env, KONOR_SOCKET: agent.socketPath }
  const pool = new ChildProgram(t, process.execPath, [script], { env })
  const offer = (revision: number, end: string): void => {
    const offered = central.candidate(central.generation(revision, { end }), true)
    central.desire('web', { committed, candidate: { ...offered, bake: { bakeMs: 600_000, maxRestarts: 1 } } })
  }
  const instancesOn = (revision: number): number => {
    const reports = central.received.flatMap(message => (message.t === 'report' ? message.groups : []))
    const programs = reports.flatMap(report => (report.active === revision ? (report.programs ?? []) : []))
    return new Set(programs.map(({ instance }) => instance)).size
  }
  await pool.waitUntil('the worker is connected', () => instancesOn(1) === 2)

  for (const [revision, end] of [
    [2, 'exit'],
    [3, 'signal'],
  ] as const) {
    offer(revision, end)
    await pool.waitUntil('three workers have followed the first', () => instancesOn(revision) >= 5)
    t.like(central.reports.get('web'), { active: revision, programs: [{ crashes: undefined }] })
  }

  offer(4, 'error')
  // The node passes revision 3, which never committed, and may not report that step.
  await pool.waitUntil('the node falls back', () => central.reports.get('web')?.active === 1)
  t.is(
    central.reports.get('web')?.progress?.reason,
    'crash-loop: shop crashed 2 times during the bake: division by zero',
  )
})
