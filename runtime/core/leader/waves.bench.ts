import { TestCore } from './core.test.kit.ts'

/**
 * Measures the per-node CPU time of a rollout in waves, from the change to the commit. This includes reports, node
 * selection and policy decisions. Run `node build/runtime/core/leader/waves.bench.js`. Similar figures at each size
 * mean that the cost is linear.
 */
const SIZES = [100, 1_000, 10_000]

for (const size of SIZES) process.stdout.write(`${JSON.stringify(await measure(size))}\n`)

async function measure(size: number): Promise<object> {
  const core = await TestCore.start()
  await core.apply(manifest('one'))
  const nodes = Array.from({ length: size }, (_, index) => `n${index}`)
  await core.join('web', ...nodes)
  await core.applied('web', 1, ...nodes)
  const cpuAtStart = process.cpuUsage()
  await core.apply(manifest('two'))
  await core.quiet()
  const reached = new Set<string>()
  for (let wave = 1; (core.group('web').committed?.revision ?? 0) < 2; wave++) {
    const cohort = core.cohort('web', 2)
    const next = nodes.filter(node => !reached.has(node) && (cohort === null || cohort.has(node)))
    for (const node of next) reached.add(node)
    await core.applied('web', 2, ...next)
    core.clock.advanceBy(61_000)
    await core.quiet()
  }
  const { user, system } = process.cpuUsage(cpuAtStart)
  await core.stop()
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
