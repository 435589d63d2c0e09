import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { SqliteJournal } from './sqlite-journal.ts'
import { readBlob } from './sqlite/blobs.ts'
import { digestIn } from './sqlite/connection.ts'

/**
 * Returns all bytes of a data directory for searching, including decompressed journal content. No central may be
 * running on it.
 */
export async function allBytesIn(dataDir: string): Promise<Buffer> {
  const found: Uint8Array[] = readdirSync(dataDir, { recursive: true, withFileTypes: true })
    .filter(one => one.isFile())
    .map(one => readFileSync(join(one.parentPath, one.name)))
  const journal = await SqliteJournal.open(dataDir, { create: false })
  try {
    for await (const { payload, outputs } of journal.read(1, (await journal.head()).seq))
      found.push(payload, outputs)
    const { connection } = journal.store
    for (const row of await connection.all('SELECT digest FROM blob', []))
      found.push((await readBlob(connection, digestIn(row, 'digest')))?.bytes ?? Buffer.alloc(0))
  } finally {
    await journal.close()
  }
  return Buffer.concat(found)
}
