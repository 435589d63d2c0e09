import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { performance } from 'node:perf_hooks'
import { fileURLToPath } from 'node:url'
import { sampleDraft } from './sample-records.test.kit.ts'
import { SqliteJournal } from './sqlite-journal.ts'

/** One measurement: throughput over the whole run, and call latency. */
export interface JournalMeasurement {
  readonly name: string
  readonly callsPerSecond: number
  readonly recordsPerSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
}

const PAYLOAD_BYTES = 700
const OUTPUT_BYTES = 200
const CALLS = 2_000
const BATCH = 64

/**
 * Measures sequential appends of 1 and of 64 records, and a verified read of them all. The baseline is a plain write
 * and fdatasync of the same size on the same file system, to a growing file and to a preallocated one. Files are
 * created in `directory`.
 */
export async function benchSqliteJournal(directory: string): Promise<JournalMeasurement[]> {
  const recordBytes = PAYLOAD_BYTES + OUTPUT_BYTES
  return [
    await bareWrites(join(directory, 'grows'), 'write + fdatasync, file grows', recordBytes, false),
    await bareWrites(join(directory, 'there'), 'write + fdatasync, preallocated', recordBytes, true),
    await appends(join(directory, 'one'), 1),
    ...(await appendsAndRead(join(directory, 'many'))),
    await bareWrites(
      join(directory, 'large'),
      `write + fdatasync of ${BATCH} records`,
      recordBytes * BATCH,
      false,
    ),
  ]
}

async function bareWrites(
  file: string,
  name: string,
  sizeBytes: number,
  isPreallocated: boolean,
): Promise<JournalMeasurement> {
  const handle = await open(file, 'w')
  const bytes = Buffer.alloc(sizeBytes, 7)
  try {
    if (isPreallocated) await handle.write(Buffer.alloc(sizeBytes * CALLS), 0, sizeBytes * CALLS, 0)
    await handle.sync()
    return await measured(name, CALLS, 1, async call => {
      await handle.write(bytes, 0, sizeBytes, call * sizeBytes)
      await handle.datasync()
    })
  } finally {
    await handle.close()
  }
}

async function appends(dataDir: string, batch: number): Promise<JournalMeasurement> {
  const journal = await SqliteJournal.open(dataDir)
  try {
    return await appendCalls(journal, batch)
  } finally {
    await journal.close()
  }
}

async function appendsAndRead(dataDir: string): Promise<JournalMeasurement[]> {
  const journal = await SqliteJournal.open(dataDir)
  try {
    const appended = await appendCalls(journal, BATCH)
    const { seq } = await journal.head()
    const read = await measured('read and verify all', 1, seq, async () => {
      for await (const record of journal.read(1)) void record
    })
    return [appended, read]
  } finally {
    await journal.close()
  }
}

async function appendCalls(journal: SqliteJournal, batch: number): Promise<JournalMeasurement> {
  const payload = new Uint8Array(PAYLOAD_BYTES).fill(1)
  const outputs = new Uint8Array(OUTPUT_BYTES).fill(2)
  let expectedSeq = 0
  return measured(`append of ${batch}`, batch === 1 ? CALLS : CALLS / 4, batch, async () => {
    const records = Array.from({ length: batch }, (_, index) =>
      sampleDraft(expectedSeq + 1 + index, { payload, outputs }),
    )
    const head = await journal.append({ expectedSeq, records, blobs: [] })
    expectedSeq = head.seq
  })
}

async function measured(
  name: string,
  calls: number,
  recordsPerCall: number,
  run: (call: number) => Promise<void>,
): Promise<JournalMeasurement> {
  const timesMs: number[] = []
  const startMs = performance.now()
  for (let call = 0; call < calls; call++) {
    const beforeMs = performance.now()
    await run(call)
    timesMs.push(performance.now() - beforeMs)
  }
  const seconds = (performance.now() - startMs) / 1_000
  timesMs.sort((a, b) => a - b)
  const at = (fraction: number): number => timesMs[Math.min(calls - 1, Math.floor(calls * fraction))] ?? 0
  return {
    name,
    callsPerSecond: calls / seconds,
    recordsPerSecond: (calls * recordsPerCall) / seconds,
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    maxMs: at(1),
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const directory = await mkdtemp(join(tmpdir(), 'konor-bench-'))
  try {
    console.table(await benchSqliteJournal(directory))
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
