// Selects the captured journals that cover the most of the fold, and stores them as those of a release.
// `runtime/core/kernel/README.md` has the steps.

import { readdirSync, readFileSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'
import { join } from 'node:path'
import { deserialize } from 'node:v8'
import type { CapturedJournal } from './capture-journals.test.kit.ts'

/** Limits the time of the replay test. */
const RECORDS_MAX = 20_000
const FOLD_CODE = /\/build\/(actors|policies|runtime\/(core|platform|monitoring))\//

interface Candidate {
  readonly file: string
  readonly records: number
  /** The ranges of each function that the replay called, outermost first. */
  readonly functions: ReadonlyMap<string, readonly Profiler.CoverageRange[]>
}

const [folder, version] = process.argv.slice(2)
if (folder === undefined || version === undefined) throw new Error('expected the arguments FOLDER VERSION')

// V8 counts blocks only in code that it loads afterwards.
const profiler = new Session()
profiler.connect()
await profiler.post('Profiler.enable')
await profiler.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })
const { REGISTRY } = await import('../../../modules.ts')
const { guardsAndActionsOf, replayWithHashes, writeRelease } = await import('./released-journals.test.kit.ts')
REGISTRY.createKernel()
await takeCoverage()

const measured: Candidate[] = []
for (const name of readdirSync(folder).sort()) measured.push(await measure(join(folder, name)))
await profiler.post('Profiler.stopPreciseCoverage')
const journals = select(measured).map(({ file }) => {
  const journal = read(file)
  return { ...journal, ...replayWithHashes(REGISTRY.createKernel(), journal.records) }
})
writeRelease({ version, names: guardsAndActionsOf(REGISTRY.statecharts), journals })

function read(file: string): CapturedJournal {
  return deserialize(readFileSync(file)) as CapturedJournal
}

async function measure(file: string): Promise<Candidate> {
  const { records } = read(file)
  const kernel = REGISTRY.createKernel()
  try {
    for (const record of records) kernel.replay(record)
  } catch (thrown) {
    // Some tests replace a command or damage their journal.
    process.stderr.write(`skipped ${file}: ${String(thrown)}\n`)
    await takeCoverage()
    return { file, records: records.length, functions: new Map() }
  }
  return { file, records: records.length, functions: await takeCoverage() }
}

/** Also resets the counts. */
async function takeCoverage(): Promise<Candidate['functions']> {
  const { result } = await profiler.post('Profiler.takePreciseCoverage')
  const called = new Map<string, Profiler.CoverageRange[]>()
  for (const { scriptId, functions } of result.filter(({ url }) => FOLD_CODE.test(url)))
    for (const { ranges } of functions)
      if (ranges[0]?.count) called.set(`${scriptId}:${ranges[0].startOffset}`, ranges)
  return called
}

/** V8 merges ranges with equal counts, so only all candidates together show where the blocks begin. */
function blocksOf(candidates: readonly Candidate[]): Map<Candidate, number[]> {
  const idsByOffset = new Map<string, Map<number, number>>()
  let lastId = 0
  for (const { functions } of candidates)
    for (const [key, ranges] of functions) {
      const ids = idsByOffset.get(key) ?? new Map<number, number>()
      for (const { startOffset } of ranges) if (!ids.has(startOffset)) ids.set(startOffset, ++lastId)
      idsByOffset.set(key, ids)
    }
  const reachedBy = ({ functions }: Candidate): number[] =>
    [...functions].flatMap(([key, ranges]) =>
      [...(idsByOffset.get(key) ?? [])]
        .filter(([at]) => ranges.findLast(one => one.startOffset <= at && at < one.endOffset)?.count)
        .map(([, id]) => id),
    )
  return new Map(candidates.map(one => [one, reachedBy(one)]))
}

/** Repeatedly takes the journal with the most new blocks per record. */
function select(candidates: readonly Candidate[]): Candidate[] {
  const blocks = blocksOf(candidates)
  const selected: Candidate[] = []
  let [records, covered] = [0, 0]
  for (;;) {
    const [best] = [...blocks]
      .filter(([one, ids]) => ids.length > 0 && records + one.records <= RECORDS_MAX)
      .sort(([a, ofA], [b, ofB]) => ofB.length / b.records - ofA.length / a.records)
    if (best === undefined) break
    const added = new Set(best[1])
    selected.push(best[0])
    records += best[0].records
    covered += added.size
    for (const [one, ids] of blocks)
      blocks.set(
        one,
        ids.filter(id => !added.has(id)),
      )
  }
  const omitted = new Set([...blocks.values()].flat()).size
  process.stdout.write(`${selected.length} of ${candidates.length} journals have ${records} records.\n`)
  process.stdout.write(`They reach ${covered} blocks. The other journals reach ${omitted} more.\n`)
  return selected
}
