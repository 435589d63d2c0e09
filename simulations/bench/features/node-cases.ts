import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { performance } from 'node:perf_hooks'
import { setTimeout } from 'node:timers/promises'
import { ClientProgram, GROUP } from '../../../agent/conformance/client-program.test.kit.ts'
import { type Language, LANGUAGES, optimized } from '../../../agent/conformance/languages.test.kit.ts'
import { TICK_MS } from '../../../agent/run/known-files.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import type { FeatureCase } from './feature-case.ts'
import { manifest, medianMs, type Workbench } from './workbench.ts'

const PATH = '/served'
const KEYS = [20, 'keys'] as const
const CONNECTS = 20
const GETS = 200_000
const WARMUP_CHANGES = 5
const CHANGES = 11

/** The agent's group, with these values. */
export function servedManifests(entries: object): object[] {
  return [
    manifest('ConfigSet', { path: PATH }, { entries }),
    manifest('Group', { name: GROUP }, { sets: [PATH], policy: 'eventual' }),
  ]
}

async function serve(bench: Workbench, entries: object): Promise<void> {
  await bench.api('POST', 'apply?keepEdits=false', servedManifests(entries))
}

export const nodeCases: readonly FeatureCase[] = [
  ...LANGUAGES.flatMap((language): FeatureCase[] => [
    {
      name: `${language.name}: connect`,
      input: KEYS,
      measure: withClient(language, timeConnect),
    },
    {
      name: `${language.name}: get`,
      input: KEYS,
      isConstant: true,
      unit: 'µs',
      measure: withClient(language, async program => Number(await program.request(`time ${GETS}`)) / 1_000),
    },
    {
      name: `${language.name}: receive one key`,
      input: KEYS,
      isConstant: true,
      measure: withClient(language, timeReception),
    },
  ]),
  { name: 'konor run --folder, one file', input: [20, 'files'], isConstant: true, measure: timeFolder },
]

function withClient(
  language: Language,
  measure: (program: ClientProgram, bench: Workbench) => Promise<number>,
): FeatureCase['measure'] {
  return async (bench, keys, context) => {
    await serve(bench, { ...bench.drawEntries(keys - 2), 'rate-limit': 100, turn: 'first' })
    const program = await ClientProgram.start(context, optimized(language), bench.socketPath, 'plain')
    await program.readLine()
    const result = await measure(program, bench)
    await program.request('close')
    return result
  }
}

/** The mean of several, after as many warm-up connects. */
async function timeConnect(program: ClientProgram): Promise<number> {
  await program.request(`connect ${CONNECTS}`)
  const startMs = performance.now()
  return ((await program.requestTimed(`connect ${CONNECTS}`)).atMs - startMs) / CONNECTS
}

/** From the write's request to the process's listener. */
async function timeReception(program: ClientProgram, bench: Workbench): Promise<number> {
  const timesMs: number[] = []
  for (let turn = -WARMUP_CHANGES; turn < CHANGES; turn++) {
    const [value, startMs] = [bench.newName(), performance.now()]
    const [{ text, atMs }] = await Promise.all([
      program.requestTimed('hear'),
      bench.api('PUT', `config${PATH}/turn`, { value }),
    ])
    if (text !== value) throw new Error(`expected ${value}, received ${text}`)
    if (turn >= 0) timesMs.push(atMs - startMs)
  }
  return quantile(timesMs, 0.5)
}

/** From the write's request until the file has the value. */
async function timeFolder(bench: Workbench, files: number, context: BenchContext): Promise<number> {
  const names = Array.from({ length: files }, (_, at) => `sites/d${at % 20}/s${at}.conf`)
  await serve(bench, Object.fromEntries(names.map(name => [name, bench.drawText()])))
  const folder = bench.newFile()
  const flags = ['--group', GROUP, '--socket', bench.socketPath, '--folder', `sites=${folder}`]
  const run = spawnKonor(context, ['run', ...flags, '--reload', 'true'])
  const route = `config${PATH}/${encodeURIComponent('sites/d0/s0.conf')}`
  const read = (): string => readFileSync(join(folder, 'd0/s0.conf'), 'utf8')
  await run.waitUntil('the folder is written', read)
  // A file that was only just written is read again.
  await setTimeout(2 * TICK_MS)
  let committed: Promise<unknown> | undefined
  const tookMs = await medianMs(async () => {
    await committed
    // Lets the drift check of the last change end.
    await setTimeout(700)
    const value = bench.newName()
    return async () => {
      committed = bench.api('PUT', route, { value })
      await run.waitUntil('the file has changed', () => read() === value, { intervalMs: 2 })
    }
  })
  await committed
  await run.stop()
  return tookMs
}
