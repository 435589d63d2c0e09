import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testOnLinux } from '../../simulations/kit/test-with.test.kit.ts'
import { countsPoller } from '../socket/serve-groups.test.kit.ts'
import { lenientClock, outcomes, setupRun, until } from './command-run.test.kit.ts'
import type { RunCommandOptions } from './run-command-options.ts'

/** Listens on ADDRESS once the file OUT.TITLE exists. */
const SERVER = `const { TITLE, ADDRESS, OUT } = process.env
const log = line => fs.appendFileSync(OUT, line + '\\n')
log('start ' + TITLE)
const timer = setInterval(() => {
  if (!fs.existsSync(OUT + '.' + TITLE)) return
  clearInterval(timer)
  net.createServer().listen(...JSON.parse(ADDRESS), () => log('listening ' + TITLE))
}, 10)`

/** The last of three nodes. The delay of its turn is recorded, and skipped. */
async function startServer(t: ExecutionContext, options: Partial<RunCommandOptions> = {}, isUnix = false) {
  const run = await setupRun(t, { placeOf: () => ({ index: 2, of: 3 }) })
  const address = isUnix ? [`\0${run.folder}`] : [await freePort(), '127.0.0.1']
  const { ask } = countsPoller(run.groups)
  const [delaysMs, time] = [[] as number[], { skewMs: 0 }]
  const startTimer = (delayMs: number, fire: () => void) => {
    const isStagger = new Error().stack?.includes('Stagger') === true && delayMs > 1_000
    if (isStagger) delaysMs.push(delayMs)
    return lenientClock.startTimer(isStagger ? 0 : delayMs, fire)
  }
  const clock = { ...lenientClock, startTimer, monotonicMs: () => lenientClock.monotonicMs() + time.skewMs }
  const change = async (title: string, kind?: 'trial' | 'immediate') => {
    run.groups.activate('g', { title, address: JSON.stringify(address) }, kind && { kind })
    await until(() => run.lines().includes(`start ${title}`))
  }
  const open = async (title: string) => {
    writeFileSync(join(run.folder, `out.${title}`), '')
    await until(() => run.lines().includes(`listening ${title}`))
  }
  const started = change('one')
  void run.start('', {
    command: ['sh', '-c', '"$0" -e "$1"; exit', process.execPath, SERVER],
    clock,
    ...options,
  })
  await started
  const acknowledged = (count: number) => run.groups.until(() => outcomes(run).length === count)
  await acknowledged(1)
  /** Resolves after several polls of `konor run`, which also outlast its settle time. */
  const polled = async () => {
    for (let count = 0; count < 6; count++) await new Promise<void>(resolve => clock.startTimer(100, resolve))
  }
  return { run, change, open, acknowledged, polled, delaysMs, time, ask }
}

for (const kind of ['TCP', 'Unix'])
  testOnLinux(`a change is applied when the program listens on its ${kind} socket again`, async t => {
    const { run, change, open, acknowledged, polled } = await startServer(t, {}, kind === 'Unix')
    await open('one')
    await change('two')
    await polled()
    t.deepEqual(outcomes(run), ['1 ok'])
    await open('two')
    await acknowledged(2)
    t.deepEqual(outcomes(run), ['1 ok', '2 ok'])
  })

testOnLinux(
  'a change that closes the port is applied after the wait, and its undo waits for the port',
  async t => {
    const { run, change, open, acknowledged, polled, time, delaysMs } = await startServer(t)
    await open('one')
    await change('closed')
    await pollUntil('it is applied', () => ((time.skewMs += 1_000), outcomes(run).length === 2))
    await change('undone', 'immediate')
    await polled()
    t.deepEqual(outcomes(run), ['1 ok', '2 ok'])
    t.is(delaysMs.length, 1, 'an instance that does not listen takes no turn')
    await open('undone')
    await acknowledged(3)
  },
)

testOnLinux('a slow starter restarts in its third, but not in a wave', async t => {
  const { change, open, acknowledged, polled, delaysMs, time } = await startServer(t)
  for (const [at, title] of ['one', 'two'].entries()) {
    time.skewMs += 5_000
    await open(title)
    await acknowledged(at + 1)
    await polled()
    await change(at === 0 ? 'two' : 'three', at === 0 ? 'trial' : 'immediate')
  }
  t.deepEqual(
    delaysMs.map(delayMs => Math.round(delayMs / 5_000) * 5),
    [5, 15],
  )
})

testOnLinux('an instance that fails its probe does not wait', async t => {
  const { change, delaysMs } = await startServer(t, { health: 'false' })
  await change('two', 'immediate')
  t.deepEqual(delaysMs, [])
})

testOnLinux('an instance that fails most of its requests does not wait', async t => {
  const log = join(tempDir(t), 'access.log')
  const script = '"$0" -e "$1" & while sleep 0.05; do echo "GET /cart 500" >> "$2"; done'
  const command = ['sh', '-c', script, process.execPath, SERVER, log]
  const { change, delaysMs, ask } = await startServer(t, { command, accessLog: log })
  // Each answer has only the requests since the last one.
  let failed = 0
  await pollUntil('it counts failures', async () => (failed += Object((await ask())[0]).failed ?? 0) > 1)
  await change('two', 'immediate')
  t.deepEqual(delaysMs, [])
})
