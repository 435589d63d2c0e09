import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { openDatabase } from './open-database.ts'

test("the journal asks macOS to flush the drive's cache", async t => {
  const connection = await openDatabase(join(tempDir(t), 'journal.db'), { create: true })
  t.teardown(() => connection.close())
  t.deepEqual(await connection.get('PRAGMA fullfsync'), { fullfsync: 1 })
})
