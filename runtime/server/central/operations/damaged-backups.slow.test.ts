import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { type Digest, digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { startNats } from '../../../../simulations/kit/nats-servers.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'
import { referencedBlobs, replayTail } from '../../../core/replay/referenced-blobs.ts'
import { backupDataDirectory } from '../../../journal/backup.ts'
import type { CheckOptions } from '../../../journal/blob-references.ts'
import { copyJournal, type CopySource } from '../../../journal/copy-journal.ts'
import { natsAddressOf } from '../../../journal/jetstream/nats-address.ts'
import { openJetStream } from '../../../journal/jetstream/open-jetstream.ts'
import { backupPaths, journalPaths } from '../../../journal/journal-paths.ts'
import { restoreJournal } from '../../../journal/restore.ts'
import { SqliteJournal } from '../../../journal/sqlite-journal.ts'
import { openSqliteToCopy } from '../../../journal/sqlite-to-copy.ts'
import { createInstantClock } from '../../../journal/stream/instant-clock.test.kit.ts'
import type { LogService } from '../../../journal/stream/log-service.ts'
import { MemoryLogService } from '../../../journal/stream/memory-log-service.ts'
import { StreamJournal } from '../../../journal/stream/stream-journal.ts'
import { verifyBackup, verifyDataDirectory } from '../../../journal/verify-journal.ts'
import { closeAfter } from '../../../lib/io/close-after.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { REGISTRY } from '../../../modules.ts'
import { openKernel } from '../../../core/leader/open-kernel.ts'
import { openStreamToCopy, openStreamToFill } from '../../../journal/jetstream/open-to-copy.ts'
import { readAll } from '../../../journal/sample-records.test.kit.ts'
import { openSnapshotSocket } from '../../../journal/sqlite/snapshot-socket.ts'
import { encodeState } from '../../../core/kernel/state-codec.ts'

const SEEDS = process.env['KONOR_TEST'] === 'full' ? 100 : 8
const CHECKS: CheckOptions = { references: (...args) => referencedBlobs(REGISTRY, ...args) }
/** The checks of `konor backup` and `konor restore`. */
const TAIL: CheckOptions = {
  async *references(journal) {
    yield* (await replayTail(REGISTRY, journal)).references
  },
}
const PORTS = { clock: createInstantClock(), random: new SeededRandom('ports') }
const MANIFEST = `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /web, labels: { commit: ${'a'.repeat(64)} } }
spec: { entries: { large: v${Buffer.from(PORTS.random.bytes(4_000)).toString('hex')} } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: web }
spec: { sets: [/web], policy: eventual }
`

/** Returns the data directory of a stopped central, with a delta chain and a digest that names no blob. */
async function writeJournal(t: ExecutionContext): Promise<string> {
  const dataDir = join(tempDir(t), 'data')
  const { root, close } = await startTestCentral(t, { dataDir })
  t.true((await root('POST', 'apply', MANIFEST, { prefer: 'wait=15' })).status < 300)
  for (const value of [1, 2, 3])
    t.true((await root('PUT', 'config/web/limit', { value }, { prefer: 'wait=15' })).status < 300)
  await close()
  return dataDir
}

async function withDirectory<Result>(
  dataDir: string,
  create: boolean,
  use: (source: CopySource) => Promise<Result>,
) {
  const source = await openSqliteToCopy(dataDir, create)
  return await closeAfter(source.journal, () => use(source))
}

/** Reads what a central would find, without the list of references. */
function contentOf(dataDir: string) {
  return withDirectory(dataDir, false, async source => {
    const digests: Digest[] = []
    for await (const digest of source.blobDigests())
      if (await source.journal.getBlob(digest)) digests.push(digest)
    await openKernel(REGISTRY, source.journal)
    return { hash: (await source.journal.head()).hash, digests: digests.toSorted() }
  })
}

function copyInto(target: string, source: CopySource) {
  return withDirectory(target, true, ({ journal }) => copyJournal(source, journal, CHECKS))
}

function streamOn(service: LogService): CopySource {
  const journal = new StreamJournal({ service, ...PORTS })
  return { journal, ...journal.storedBlobs() }
}

async function succeeds(work: Promise<unknown>): Promise<boolean> {
  try {
    await work
    return true
  } catch (thrown) {
    if (isKonorError(thrown)) return false
    throw thrown
  }
}

function flipBit(bytes: Uint8Array, fraction: number): Uint8Array {
  const at = Math.floor(fraction * bytes.length)
  return Uint8Array.from(bytes).with(at, (bytes[at] ?? 0) ^ 1)
}

async function damageDirectory(dataDir: string, seed: number): Promise<void> {
  const fraction = new SeededRandom(`sqlite ${seed}`).fraction()
  const row = (table: string): string =>
    `rowid = (SELECT rowid FROM ${table} LIMIT 1 OFFSET (SELECT CAST(count(*) * ${fraction} AS INT) FROM ${table}))`
  const sql = [
    `DELETE FROM blob WHERE ${row('blob')}`,
    'DELETE FROM blob WHERE key = (SELECT max(key) FROM blob)',
    `UPDATE blob SET bytes = substr(bytes, 2) WHERE ${row('blob')}`,
    `DELETE FROM record WHERE ${row('record')}`,
    `DELETE FROM record WHERE seq > (SELECT max(seq) * ${fraction} FROM record)`,
    'DELETE FROM checkpoint',
  ][seed % 8]
  if (sql !== undefined)
    return await closeAfter(await SqliteJournal.open(dataDir), ({ store }) => store.connection.exec(sql))
  const { database } = journalPaths(dataDir)
  const bytes = readFileSync(database)
  writeFileSync(
    database,
    seed % 2 === 0 ? flipBit(bytes, fraction) : bytes.subarray(0, fraction * bytes.length),
  )
}

test.serial('after random damage to SQLite, each command fails or preserves all data', async t => {
  t.timeout(300_000)
  const original = await writeJournal(t)
  const expected = await contentOf(original)
  const outcomes = new Set<boolean>()
  for (let seed = 0; seed < SEEDS; seed++) {
    const [damaged, copy, restored, file] = [tempDir(t), tempDir(t), tempDir(t), join(tempDir(t), 'backup')]
    cpSync(original, damaged, { recursive: true })
    await damageDirectory(damaged, seed)
    const report = verifyDataDirectory(damaged, CHECKS)
    const isIntact = (await succeeds(report)) && (await report).problemCount === 0
    outcomes.add(isIntact)
    if (isIntact) t.deepEqual(await contentOf(damaged), expected, `verify, seed ${seed}`)
    if (await succeeds(withDirectory(damaged, false, source => copyInto(copy, source))))
      t.deepEqual(await contentOf(copy), expected, `copy, seed ${seed}`)
    if (!(await succeeds(backupDataDirectory(damaged, file, TAIL)))) continue
    await restoreJournal(file, restored, { ...PORTS, ...TAIL })
    t.deepEqual(await contentOf(restored), expected, `backup, seed ${seed}`)
  }
  t.is(outcomes.size, 2)
})

testWith('nats-server')('after random damage to NATS, a copy fails or has all data', async (t, program) => {
  t.timeout(300_000)
  const { url } = await startNats(t, program, 1)
  const original = await writeJournal(t)
  const expected = await contentOf(original)
  let failures = 0
  for (let seed = 0; seed < SEEDS / 2; seed++) {
    const random = new SeededRandom(`nats ${seed}`)
    const service = await openJetStream(natsAddressOf(url, { name: `seed${seed}` }), 'test', silentLogger)
    t.teardown(() => service.close())
    await withDirectory(original, false, source => copyJournal(source, streamOn(service).journal, CHECKS))
    const values = await service.readValues(1, 1_000)
    const value = values[Math.floor(random.fraction() * values.length)]
    if (value === undefined) return t.fail()
    const blobs = values.filter(({ key }) => key.startsWith('blob.') && random.fraction() < 0.5)
    if (seed % 4 === 0) for (const { key, revision } of blobs) await service.remove(key, revision)
    else if (seed % 4 === 3) await service.truncate(await service.lastSeq())
    else if (seed % 2 === 0) await service.remove(value.key, value.revision)
    else await service.put(value.key, flipBit(value.bytes, random.fraction()))
    const copy = tempDir(t)
    if (await succeeds(copyInto(copy, streamOn(service)))) {
      t.deepEqual(await contentOf(copy), expected, `seed ${seed}`)
      continue
    }
    failures++
    await t.throwsAsync(backupDataDirectory(copy, join(copy, 'backup')), {
      code: 'KONOR_JOURNAL_UNFINISHED_COPY',
    })
  }
  t.true(failures > 0)
})

test('a copy is complete although the leader has lost the values and lists none', async t => {
  const original = await writeJournal(t)
  const service: LogService = new MemoryLogService()
  await withDirectory(original, false, source => copyJournal(source, streamOn(service).journal))
  const get = service.get.bind(service)
  const asked = new Set<string>()
  service.readValues = async () => []
  service.get = async (key, from) => {
    const isWholeReplica = from === 'any' && asked.has(key)
    asked.add(key)
    return isWholeReplica ? await get(key, from) : undefined
  }
  const copy = tempDir(t)
  await copyInto(copy, streamOn(service))
  t.deepEqual(await contentOf(copy), await contentOf(original))
})

const CORRUPT = { code: 'KONOR_JOURNAL_CORRUPT' }
const NATS_PORTS = { ...PORTS, logger: silentLogger }

/** Deletes the last records and the checkpoints that would reveal it. */
function dropTail({ store }: SqliteJournal, fraction: number): Promise<void> {
  return store.connection.exec(
    `DELETE FROM checkpoint; DELETE FROM record WHERE seq > ${Math.floor(store.head.seq * fraction)}`,
  )
}

test('a backup that lost a random tail neither verifies nor restores', async t => {
  const [whole, file] = [join(tempDir(t), 'whole'), join(tempDir(t), 'cut')]
  await backupDataDirectory(await writeJournal(t), whole, CHECKS)
  const change = async (edit: (journal: SqliteJournal) => Promise<void>) =>
    closeAfter(await SqliteJournal.inspect(backupPaths(file)), edit)
  for (let seed = 0; seed < SEEDS / 2; seed++) {
    cpSync(whole, file)
    await change(journal => dropTail(journal, new SeededRandom(`tail ${seed}`).fraction()))
    t.is((await verifyBackup(file, CHECKS)).problemCount, 1)
    await t.throwsAsync(restoreJournal(file, tempDir(t), { ...PORTS, ...TAIL }), CORRUPT)
  }
  // An earlier release records no end.
  cpSync(whole, file)
  await change(({ store }) => store.connection.exec('DELETE FROM archive'))
  t.like(await verifyBackup(file, CHECKS), { problemCount: 0, unverified: undefined })
  await change(journal => dropTail(journal, 0.3))
  t.regex(String((await verifyBackup(file, CHECKS)).unverified), /values of later records/)
})

test('a lost tail is detected while the journal has a writer', async t => {
  const dataDir = await writeJournal(t)
  await closeAfter(await SqliteJournal.open(dataDir), async journal => {
    await dropTail(journal, 0.9)
    const close = await openSnapshotSocket(journal.store, journalPaths(dataDir).snapshotSocket)
    await t.throwsAsync(backupDataDirectory(dataDir, join(dataDir, 'backup'), CHECKS), CORRUPT)
    await close()
  })
})

testWith('nats-server')('a copy fails after NATS has recovered a truncated log', async (t, program) => {
  const {
    url,
    servers: [server],
  } = await startNats(t, program, 1)
  if (server === undefined) return t.fail()
  const address = natsAddressOf(url, { name: 'cut' })
  const { journal } = await openStreamToFill(address, NATS_PORTS)
  await withDirectory(await writeJournal(t), false, source => copyJournal(source, journal))
  const folder = join(server.storeDir, 'jetstream/$G/streams/KONOR-cut-journal/msgs')
  const { length } = readFileSync(join(folder, '1.blk'))
  const last = (await readAll(journal)).at(-1)
  if (last === undefined) return t.fail()
  await journal.append({ expectedSeq: last.seq, records: [{ ...last, id: 'lost' }], blobs: [] })
  await journal.close()
  await server.child.kill()
  truncateSync(join(folder, '1.blk'), length)
  rmSync(join(folder, 'index.db'), { force: true })
  server.start()
  await server.child.waitForOutput(/Server is ready/)
  await t.throwsAsync(
    openStreamToCopy(address, NATS_PORTS).then(source => source.journal.close()),
    { message: /lost the records after/ },
  )
})

test('a record that folds differently leaves its range unverified, and a backup possible', async t => {
  const dataDir = tempDir(t)
  await withDirectory(await writeJournal(t), false, async source => {
    const records = await readAll(source.journal)
    const blobs = []
    for await (const digest of source.blobDigests())
      blobs.push(...((await source.readWithBases?.(digest)) ?? []))
    const journal = await SqliteJournal.open(dataDir)
    const changed = records.map(one => (one.seq === 2 ? { ...one, outputs: Uint8Array.of(1) } : one))
    await journal.append({ expectedSeq: 0, records: changed, blobs })
    const kernel = REGISTRY.createKernel()
    for (const record of records) {
      kernel.replay(record)
      const state = encodeState(kernel.state)
      if ([3, records.length].includes(record.seq))
        await journal.putCheckpoint({ seq: record.seq, state, stateHash: digestOfBytes(state) })
    }
    await journal.close()
  })
  const { unverified } = await backupDataDirectory(dataDir, join(dataDir, 'backup'), CHECKS)
  t.regex(String(unverified), /records 2 to 3 were not checked/)
})

test('a backup replays only the records after the checkpoint, and still needs the values of its state', async t => {
  const [dataDir, file] = [await writeJournal(t), join(tempDir(t), 'backup')]
  let replayed = 0
  const checks: CheckOptions = {
    async *references(journal) {
      yield* (await replayTail(REGISTRY, journal, (_, count) => (replayed = count))).references
    },
  }
  const { records } = await backupDataDirectory(dataDir, file, checks)
  t.true(records > 5 && replayed === 1, `${replayed} of ${records}`)
  await closeAfter(await SqliteJournal.open(dataDir), ({ store }) =>
    store.connection.exec('DELETE FROM blob'),
  )
  await t.throwsAsync(backupDataDirectory(dataDir, `${file}2`, checks), { message: /blob .* is missing/ })
})

test('a backup outlasts a central that stops during its verification', async t => {
  const [dataDir, file] = [join(tempDir(t), 'data'), join(tempDir(t), 'backup')]
  const { close } = await startTestCentral(t, { dataDir })
  await backupDataDirectory(dataDir, file, { ...TAIL, checkIntact: close })
  t.like(await verifyBackup(file, CHECKS), { problemCount: 0 })
})

test("of two overlapping backups to one name, the first does not publish the second one's file", async t => {
  const [dataDir, folder] = [await writeJournal(t), tempDir(t)]
  const file = join(folder, 'backup')
  let second: Promise<unknown> | undefined
  const startSecond = (): Promise<void> =>
    new Promise(isCopied => {
      const checkIntact = async (): Promise<void> => {
        isCopied()
        await succeeds(first)
      }
      second = backupDataDirectory(dataDir, file, { checkIntact })
    })
  const first: Promise<unknown> = backupDataDirectory(dataDir, file, { checkIntact: startSecond })
  t.false(await succeeds(first))
  await second
  t.deepEqual(readdirSync(folder), ['backup'])
  t.like(await verifyBackup(file, CHECKS), { problemCount: 0 })
})
