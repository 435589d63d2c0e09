import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import {
  applyManifests,
  createToken,
  groupManifests,
  startCentralProgram,
  untilServed,
} from '../programs/central.ts'
import { expectStatus } from '../programs/http-client.ts'

const COVERAGE_PRELOAD = fileURLToPath(new URL('../programs/record-coverage.js', import.meta.url))
const WATCH_MS = 6_000
/** Longer than the observation of the change, so that it covers every timer that may fire during the change. */
const IDLE_MS = 30_000

export const codePathBench: Bench = {
  name: 'way',
  about: 'amount of code that one PATCH runs in central, an agent and a process',
  isOnlyByName: true,
  async run(context) {
    const { http, program } = await startCentralProgram(context, { main: COVERAGE_PRELOAD })
    await applyManifests(http, groupManifests('web', '/a', { uses: 'eventual', with: {} }))
    const data = tempDir(context)
    const socket = join(data, 'agent.sock')
    const token = await createToken(http, 'web', 1)
    const start = (...args: readonly string[]) => spawnKonor(context, args, { main: COVERAGE_PRELOAD })
    const agent = start('agent', '--data', data, '--socket', socket, '--name', 'one', '--token', token)
    await untilServed(http, 'web', 1)
    const reader = start('process', 'web', socket)
    await reader.waitUntil('it is connected', () => reader.stdout.includes('connected'))
    const after = async (waitMs: number): Promise<readonly string[]> => {
      await setTimeout(waitMs)
      const taken = [program, agent, reader].map(async (one, index) =>
        (await takeCoverage(context, one)).map(name => `${name} ${index}`),
      )
      return (await Promise.all(taken)).flat()
    }
    await after(WATCH_MS)
    const idle = new Set(await after(IDLE_MS))
    expectStatus(await http.send('PATCH', '/api/v1/config/a/', { set: { key: 'second' } }), 202)
    const functions = (await after(WATCH_MS)).filter(name => !idle.has(name))
    const files = [...new Set(functions.map(name => name.split(' ')[0] ?? ''))].sort()
    for (const file of files) context.log(file)
    return [
      { name: 'files involved in one change', unit: '', ours: { value: files.length } },
      { name: 'functions', unit: '', ours: { value: functions.length } },
    ]
  },
}

async function takeCoverage(context: BenchContext, program: ChildProgram): Promise<readonly string[]> {
  const file = join(tempDir(context), 'covered.json')
  program.write(`${file}\n`)
  return program.waitUntil(
    'it has reported its results',
    async () => JSON.parse(await readFile(file, 'utf8')) as string[],
  )
}
