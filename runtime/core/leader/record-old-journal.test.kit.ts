// Runs a scenario on the build of an older checkout, and stores its journal. `runtime/core/kernel/README.md` has the
// steps.

import { execFileSync } from 'node:child_process'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { SINCE } from '../../../actors/domain/fold-version.ts'
import type { FoldableRecord } from '../kernel/kernel.ts'
import type * as StateCodec from '../kernel/state-codec.ts'
import type * as CoreKit from './core.test.kit.ts'
import { oldJournalPath, writeOldJournal } from './old-journal.test.kit.ts'

interface Scenario {
  readonly situation: string
  run(core: CoreKit.TestCore, tools: typeof CoreKit & { checkpoint(): void }): Promise<void>
}

const [checkout, file] = process.argv.slice(2)
if (checkout === undefined || file === undefined) throw new Error('expected the arguments CHECKOUT SCENARIOS')
const git = (...args: string[]) => execFileSync('git', ['-C', checkout, ...args], { encoding: 'utf8' }).trim()
const load = (...path: string[]): Promise<unknown> => import(pathToFileURL(resolve(...path)).href)

if (git('status', '--porcelain', '--untracked-files=no') !== '')
  throw new Error(`${checkout} has uncommitted changes: discard them and build it again`)
const commit = git('rev-parse', 'HEAD')
const kit = (await load(checkout, 'build/runtime/core/leader/core.test.kit.js')) as typeof CoreKit
const { encodeState } = (await load(
  checkout,
  'build/runtime/core/kernel/state-codec.js',
)) as typeof StateCodec
const versions: Readonly<Record<string, number>> = SINCE

for (const [entry, scenario] of Object.entries((await load(file)) as Record<string, Scenario>)) {
  const since = versions[entry]
  if (since === undefined) throw new Error(`${file} exports ${entry}, which is not an entry of SINCE`)
  const core = await kit.TestCore.start()
  const { kernel } = core
  if (kernel.position.foldVersion >= since)
    throw new Error(`${checkout} is too new for ${entry}: use a commit with a fold version below ${since}`)
  let checkpoint: Uint8Array | null = null
  let firstSeq = 1
  await scenario.run(core, {
    ...kit,
    checkpoint() {
      checkpoint = encodeState(kernel.state)
      firstSeq = kernel.position.seq + 1
    },
  })
  await core.stop()
  const records: FoldableRecord[] = []
  for await (const { seq, timeline, epoch, timeMs, wallMs, payload, outputs } of core.journal.read(firstSeq))
    records.push({ seq, timeline, epoch, timeMs, wallMs, payload, outputs })
  const stateHash = digestOfBytes(encodeState(kernel.state))
  writeOldJournal(entry, { situation: scenario.situation, commit, stateHash, checkpoint, records })
  process.stdout.write(`${oldJournalPath(entry)}: ${records.length} records\n`)
}
