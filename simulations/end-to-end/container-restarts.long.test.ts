// A platform restarts each `konor run --join` that exits, as Docker or ECS would.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { AlertView } from '../../runtime/core/contract/analytics-views.ts'
import { manifests } from '../kit/central.test.kit.ts'
import type { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'

const SLOTS = [0, 1, 2]
const WAIT = { timeoutMs: 4 * 60_000 }
const RESTART_DELAY_MS = 2_000

/** The platform reacts to its lines: it stops the container after `crash`, and kills it after `memory`. */
const SHOP = `[ -e database ] || { echo 'Error: the database is unreachable' >&2; exit 1; }
echo "mode=$MODE"
sleep 3
[ "$MODE" != crash ] || { echo 'Error: unknown mode' >&2; exit 1; }
[ "$MODE" != memory ] || echo 'out of memory'
while [ -e database ]; do sleep 1; done
exit 1`

async function startPlatform(t: ExecutionContext, keepsDisks: boolean) {
  t.timeout(10 * 60_000)
  const { home, up, konor, call, untilProcesses } = await startCluster(t)
  await up()
  writeFileSync(join(home, 'database'), '')
  const input = manifests(
    'ConfigSet /shop { entries: { mode: first } }',
    'Policy careful { uses: guarded-strict, with: { bake: 10s, waves: [1, 100%] } }',
    'Group shop { sets: [/shop], policy: careful, processes: [shop] }',
  )
  await konor(['apply', '-f', '-', '--wait'], { input })
  const env = { KONOR_TOKEN: (await konor(['token', 'create', 'shop', '--ephemeral'])).out.trim() }
  const containers: ChildProgram[] = []
  /** The mode of each slot, and the most slots that have had each mode at once. */
  const [modes, ran] = [new Map<number, string>(), new Map<string, number>()]
  let [starts, isOver] = [0, false]
  const start = (slot: number): void => {
    if (isOver) return
    const data = keepsDisks ? `disk-${slot}` : `disk-${starts++}`
    const flags = ['--join', '--data', data, '--spread', '0s']
    const container = spawnKonor(t, ['run', ...flags, '--', 'sh', '-c', SHOP], {
      cwd: home,
      env,
      onLine(line) {
        if (line === 'out of memory') void container.kill()
        const [, mode] = line.split('mode=')
        if (mode === undefined) return
        const count = [...modes.set(slot, mode).values()].filter(one => one === mode).length
        ran.set(mode, Math.max(count, ran.get(mode) ?? 0))
      },
      onErrorLine(line) {
        const hasCrashed = line.includes('sh exited') && ran.has('crash') && !ran.has('memory')
        if (hasCrashed || line.includes('database is unreachable'))
          setTimeout(() => void container.stop(), 200)
      },
    })
    containers[slot] = container
    void container.exited.then(() => {
      modes.delete(slot)
      return setTimeout(() => start(slot), RESTART_DELAY_MS)
    })
  }
  const allRun = (mode: string) =>
    pollUntil(`all containers run ${mode}`, () => SLOTS.every(slot => modes.get(slot) === mode), WAIT)
  for (const slot of SLOTS) start(slot)
  await allRun('first')
  await untilProcesses('shop', SLOTS.length, WAIT)
  const pages = async () => {
    const { items } = (await (await call('/api/v1/alerts?state=raised')).json()) as {
      items: readonly AlertView[]
    }
    return items.filter(({ severity }) => severity === 'critical')
  }
  const set = (mode: string) => konor(['config', 'set', '/shop', `mode=${mode}`, '--wait', '--timeout', '4m'])
  return { home, containers, ran, allRun, pages, set, stopRestarting: () => (isOver = true) }
}

for (const keepsDisks of [true, false])
  test(`restarts hide no harm, with ${keepsDisks ? 'kept' : 'vanishing'} disks`, async t => {
    const { home, containers, ran, allRun, pages, set, stopRestarting } = await startPlatform(t, keepsDisks)
    try {
      for (const [mode, reason] of [
        ['crash', /unknown mode/],
        ['memory', /crashed 2 times/],
      ] as const) {
        const { code, out, err } = await set(mode)
        t.is(code, 8, err)
        t.regex(out + err, reason)
        t.is(ran.get(mode), 1, `${mode} runs on one node at a time`)
        await allRun('first')
      }

      const harmless = set('second')
      await pollUntil('the canary runs', () => ran.has('second'), WAIT)
      for (const slot of SLOTS) {
        const old = containers[slot]
        await old?.stop()
        await pollUntil('its successor', () => containers[slot] !== old && containers[slot]?.stdout, WAIT)
      }
      t.like(await harmless, { code: 0 })
      await allRun('second')
      t.deepEqual(await pages(), [])

      rmSync(join(home, 'database'))
      const page = await pollUntil('a page', async () => (await pages())[0], WAIT)
      t.regex(page.summary, /shop processes crash repeatedly.*database is unreachable/)
      for (let round = 0; round < 3; round++) {
        const before = [...containers]
        await pollUntil('new containers', () => containers.every(one => !before.includes(one)), WAIT)
        t.deepEqual(await pages(), [page])
      }
      writeFileSync(join(home, 'database'), '')
      await pollUntil('the page to end', async () => (await pages()).length === 0, WAIT)
    } finally {
      stopRestarting()
    }
  })
