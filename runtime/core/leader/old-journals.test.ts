import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { SINCE } from '../../../actors/domain/fold-version.ts'
import { REGISTRY } from '../../modules.ts'
import type { Kernel } from '../kernel/kernel.ts'
import { encodeState } from '../kernel/state-codec.ts'
import { OLD_JOURNALS, type OldJournal, oldJournalPath, readOldJournal } from './old-journal.test.kit.ts'

const HOW_TO_RECORD =
  'Record one with an older build, as "Journals of old behavior" in runtime/core/kernel/README.md describes.'

for (const [entry, since] of Object.entries(SINCE)) {
  test(`a journal of an older build replays identically, and only with SINCE.${entry}`, t => {
    t.true(existsSync(oldJournalPath(entry)), `SINCE.${entry} has no journal. ${HOW_TO_RECORD}`)
    const journal = readOldJournal(entry)
    const start = REGISTRY.createKernel()
    if (journal.checkpoint !== null) start.restore(journal.checkpoint)
    const replay = () => firstDifference(start.fork(), journal)
    t.is(replay(), undefined, `Commit ${journal.commit} folded this differently: ${journal.situation}`)
    // The replay is synchronous, so no other test in this process sees the disabled entry.
    Object.assign(SINCE, { [entry]: 0 })
    try {
      t.not(replay(), undefined, `The journal does not depend on SINCE.${entry}. ${HOW_TO_RECORD}`)
    } finally {
      Object.assign(SINCE, { [entry]: since })
    }
  })
}

test('every journal of an older build belongs to an entry of SINCE', t => {
  const expected = new Set(Object.keys(SINCE).map(oldJournalPath))
  const unused = readdirSync(OLD_JOURNALS).filter(file => !expected.has(join(OLD_JOURNALS, file)))
  t.deepEqual(unused, [])
})

function firstDifference(kernel: Kernel, { records, stateHash }: OldJournal): string | undefined {
  try {
    for (const record of records) kernel.replay(record)
  } catch (thrown) {
    if (isKonorError(thrown) && thrown.code === 'KONOR_KERNEL_DIVERGED') return thrown.message
    throw thrown
  }
  return digestOfBytes(encodeState(kernel.state)) === stateHash ? undefined : 'the final state differs'
}
