import { join } from 'node:path'
import test from 'ava'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { backupDataDirectory } from '../backup.ts'
import { journalPaths } from '../journal-paths.ts'
import { restoreJournal } from '../restore.ts'
import { fillJournal, readAll, sampleBlob, sampleDraft } from '../sample-records.test.kit.ts'
import { SqliteJournal } from '../sqlite-journal.ts'
import { temporaryDirectory } from '../temporary-directory.test.kit.ts'
import { verifyDataDirectory } from '../verify-journal.ts'
import { Connection } from './connection.ts'

test('a format 1 journal is read unchanged and upgraded by the first append', async t => {
  const directory = await temporaryDirectory(t)
  const dataDir = join(directory, 'old')
  const bytes = new SeededRandom('old').bytes(5_000)
  const [old, fresh] = [{ digest: digestOfBytes(bytes), bytes }, sampleBlob(7)]
  const written = await SqliteJournal.open(dataDir)
  await fillJournal(written, 20)
  await written.append({ expectedSeq: 20, records: [sampleDraft(21)], blobs: [old] })
  const records = await readAll(written)
  await written.close()
  const { database } = journalPaths(dataDir)
  const formatOf = async (file: string): Promise<unknown> => {
    const connection = await Connection.open(file, { create: false })
    const row = await connection.get('PRAGMA user_version')
    await connection.close()
    return row?.['user_version']
  }
  // Incompressible data is stored exactly as in format 1.
  const first = await Connection.open(database, { create: false })
  await first.exec(`ALTER TABLE blob DROP COLUMN base; ALTER TABLE checkpoint DROP COLUMN packed;
    PRAGMA user_version = 1`)
  await first.close()

  t.is((await verifyDataDirectory(dataDir)).problemCount, 0)
  const backup = join(directory, 'old.backup')
  await backupDataDirectory(dataDir, backup)
  t.deepEqual([await formatOf(database), await formatOf(backup)], [1, 1], 'a read-only open changes nothing')
  const restored = join(directory, 'restored')
  await restoreJournal(backup, restored, { clock: nodeClock, random: nodeRandom })

  for (const [place, timeline] of [
    [dataDir, 1],
    [restored, undefined],
  ] as const) {
    const journal = await SqliteJournal.open(place)
    t.deepEqual(await journal.getBlob(old.digest), bytes)
    const draft = sampleDraft(22, { timeline: timeline ?? (await journal.head()).timeline })
    await journal.append({ expectedSeq: 21, records: [draft], blobs: [{ ...fresh, like: old.digest }] })
    t.deepEqual(await journal.getBlob(old.digest), bytes)
    t.deepEqual(await journal.getBlob(fresh.digest), fresh.bytes)
    t.deepEqual((await readAll(journal)).slice(0, 21), records)
    await journal.close()
    t.is(await formatOf(journalPaths(place).database), 2)
  }
})
