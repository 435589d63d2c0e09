// Compares a backup and a restore with those of a release, on one journal that the release wrote.

import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect } from '../../../agent/sdk/index.ts'
import { inspectJournal } from '../../../runtime/journal/inspect-journal.ts'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import { endedChildrenMs } from '../../kit/resources.test.kit.ts'
import { KONOR_MAIN, runKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { type Bench, type BenchContext, withinScope } from '../bench.ts'
import { repeatedFigure } from '../many-services/repeated-figure.ts'
import { restartAgentProgram, startAgentProgram } from '../programs/agent.ts'
import { buildRelease } from '../programs/build-release.ts'
import {
  applyManifests,
  createToken,
  freeAddresses,
  groupManifests,
  startCentralProgram,
  untilServed,
} from '../programs/central.ts'
import { expectStatus, type HttpClient } from '../programs/http-client.ts'

const RELEASE = { name: 'release 0.8.0', commit: 'bc40a6f61e8e67c9ac03d53340e903bd8f291b44' }
const RECORDS = 30_000
const GROUPS = Array.from({ length: 8 }, (_, index) => `service-${index}`)
const NODES_PER_GROUP = 4
const REPETITIONS = 3
const WAIT = { prefer: 'wait=60' }
const LONG_POLL = { timeoutMs: 600_000 }
/** The group of the real agent. */
const SHOP = 'shop'

/** A killed central, and an agent that followed it. */
interface Lost {
  readonly dataDir: string
  readonly agentDir: string
  readonly addresses: readonly [string, string]
}

export const recoveryBench: Bench = {
  name: 'recovery',
  about: 'a backup and a restore of a journal with ten times the records since its last checkpoint',
  isOnlyByName: true,
  async run(context) {
    const released = join(buildRelease(RELEASE.commit), 'build/runtime/cli/main.js')
    const lost = await openHistory(context, released)
    const { records, tail } = await measureJournal(lost.dataDir)
    const note = `${records} records, ${tail} of them since the checkpoint`
    context.log(note)
    if (Math.round(records / tail) !== 10) throw new Error(`the journal has the wrong shape: ${note}`)
    const sideOf = (main: string) => ({ main, backupMs: [] as number[], switchMs: [] as number[] })
    const [ours, theirs] = [sideOf(KONOR_MAIN), sideOf(released)]
    for (let left = REPETITIONS; left > 0; left--)
      for (const { main, backupMs, switchMs } of [ours, theirs])
        await withinScope(context.log, async scope => {
          const file = join(tempDir(scope), 'backup')
          const beforeMs = await endedChildrenMs()
          await konor(scope, main, 'backup', file, '--data', lost.dataDir)
          backupMs.push((await endedChildrenMs()) - beforeMs)
          switchMs.push(await restoreAndSwitch(scope, main, file, lost))
          context.log(`backup ${backupMs.at(-1)} ms, restore ${switchMs.at(-1)?.toFixed()} ms`)
        })
    const against = (values: readonly number[], atMost: number) => ({ name: RELEASE.name, values, atMost })
    return [
      repeatedFigure(`CPU time of a backup (${note})`, 'ms', ours.backupMs, against(theirs.backupMs, 0.25)),
      repeatedFigure(
        'from the start of a restore until a process has a kill switch',
        'ms',
        ours.switchMs,
        against(theirs.switchMs, 0.33),
      ),
    ]
  },
}

/** With `KONOR_BENCH_JOURNAL`, later runs reuse the history in that directory. */
async function openHistory(context: BenchContext, main: string): Promise<Lost> {
  const directory = process.env['KONOR_BENCH_JOURNAL'] ?? tempDir(context)
  const file = join(directory, 'lost.json')
  if (!existsSync(file))
    writeFileSync(
      file,
      JSON.stringify(await withinScope(context.log, scope => writeHistory(scope, directory, main))),
    )
  return JSON.parse(readFileSync(file, 'utf8')) as Lost
}

/** Rolls changes out to simulated agents. A stop writes the checkpoint, and a kill leaves the last tenth after it. */
async function writeHistory(context: BenchContext, directory: string, main: string): Promise<Lost> {
  const lost = {
    dataDir: join(directory, 'central'),
    agentDir: join(directory, 'agent'),
    addresses: await freeAddresses(),
  }
  const first = await startCentralProgram(context, { ...lost, main })
  for (const group of [...GROUPS, SHOP])
    await applyManifests(first.http, groupManifests(group, `/${group}`, { uses: 'eventual' }))
  const tokens = await Promise.all(GROUPS.map(group => createToken(first.http, group, NODES_PER_GROUP)))
  const script = fileURLToPath(new URL('../programs/crowd.js', import.meta.url))
  const nodes = String(GROUPS.length * NODES_PER_GROUP)
  const args = [script, 'n', nodes, tokens.join(), 'serve-requests', 'one-group-each']
  await new ChildProgram(context, process.execPath, args).waitForOutput(/^up$/m)
  await changeUntil(first.http, 0.9 * RECORDS)
  await first.program.stop()

  const { http, program } = await startCentralProgram(context, { ...lost, main })
  const agent = startAgentProgram(context, 'shop-1', await createToken(http, SHOP, 1))
  await untilServed(http, SHOP, 1)
  await changeUntil(http, RECORDS)
  await agent.program.kill()
  await program.kill()
  cpSync(agent.dataDir, lost.agentDir, { recursive: true, filter: path => path !== agent.socketPath })
  return lost
}

async function changeUntil(http: HttpClient, records: number): Promise<void> {
  const change = async (group: string): Promise<void> => {
    for (let index = 0; index < records;) {
      const answer = await http.send(
        'PUT',
        `/api/v1/config/${group}/key`,
        { value: `${records}-${index}` },
        WAIT,
      )
      expectStatus(answer, 200)
      index = Number(String(answer.headers['konor-index']).split('-').at(-1))
    }
  }
  await Promise.all(GROUPS.map(change))
}

function measureJournal(dataDir: string): Promise<{ records: number; tail: number }> {
  return inspectJournal(dataDir, async journal => {
    const { seq } = await journal.head()
    return { records: seq, tail: seq - ((await journal.getCheckpoint(seq))?.seq ?? 0) }
  })
}

/** Follows the guide: restore, start, wait for the node, and write. The agent has been dialing all along. */
async function restoreAndSwitch(
  context: BenchContext,
  main: string,
  file: string,
  lost: Lost,
): Promise<number> {
  const [dataDir, agentDir] = [tempDir(context), tempDir(context)]
  cpSync(lost.agentDir, agentDir, { recursive: true })
  const { socketPath } = restartAgentProgram(context, 'shop-1', agentDir)
  const client = await connect({ group: SHOP, process: 'web', socket: socketPath, connectTimeoutMs: 60_000 })
  context.teardown(() => client.close())
  const startMs = performance.now()
  await konor(context, main, 'restore', file, '--data', dataDir, '--take-over', '--frozen')
  const { http } = await startCentralProgram(context, { dataDir, main, addresses: lost.addresses })
  await pollUntil('the node is alive', () => !client.snapshot.stale, LONG_POLL)
  expectStatus(
    await http.send(
      'PUT',
      `/api/v1/config/${SHOP}/key?urgent=true`,
      { value: 'off' },
      { 'konor-message': 'A drill' },
    ),
    202,
  )
  await pollUntil('the process has the switch', () => client.get('key', '') === 'off', LONG_POLL)
  return performance.now() - startMs
}

async function konor(context: BenchContext, main: string, ...args: readonly string[]): Promise<void> {
  const { code, err } = await runKonor(tempDir(context), args, { main })
  if (code !== 0) throw new Error(`konor ${args.join(' ')} exited with ${code}: ${err}`)
}
