import { TestEngine } from './engine.test.kit.ts'

/**
 * What a rollout in waves costs for each node, from the change to the commit: reports, choices of nodes, decisions.
 * `node build/runtime/core/leader/waves.bench.js` prints processor time; deciding stays linear when the figures stay alike.
 */
const SIZES = [100, 1_000, 10_000]

for (const size of SIZES) process.stdout.write(`${JSON.stringify(await measure(size))}\n`)

async function measure(size: number): Promise<object> {
  const engine = await TestEngine.start()
  await engine.apply(manifest('one'))
  const nodes = Array.from({ length: size }, (_, index) => `n${index}`)
  await engine.join('web', ...nodes)
  await engine.applied('web', 1, ...nodes)
  const began = process.cpuUsage()
  await engine.apply(manifest('two'))
  await engine.quiet()
  const told = new Set<string>()
  for (let wave = 1; (engine.group('web').committed?.revision ?? 0) < 2; wave++) {
    const cohort = engine.cohort('web', 2)
    const next = nodes.filter(node => !told.has(node) && (cohort === null || cohort.has(node)))
    for (const node of next) told.add(node)
    await engine.applied('web', 2, ...next)
    engine.clock.advanceBy(61_000)
    await engine.quiet()
  }
  const { user, system } = process.cpuUsage(began)
  await engine.stop()
  return {
    nodes: size,
    cpuMs: Math.round((user + system) / 1_000),
    microsecondsPerNode: Math.round((user + system) / size),
  }
}

function manifest(value: string): string {
  return `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /web }
spec: { entries: { value: ${value} } }
---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: waves }
spec: { uses: gradual, with: { bake: 1m } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: web }
spec: { sets: [/web], policy: waves }
`
}
