import { once } from 'node:events'
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { ExecutionContext } from 'ava'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { FaultPoint, Faults } from '../lib/ports/fault-points.ts'
import { sampleDraft, sampleDrafts } from './sample-records.test.kit.ts'
import { journalPaths } from './journal-paths.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { openSnapshotSocket } from './sqlite/snapshot-socket.ts'

/** Options of a writer process, passed as one JSON argument. */
export interface WriterOptions {
  readonly dataDir: string
  readonly batch: number
  readonly payloadBytes?: number
  /** The process kills itself when it reaches `point` for the `time`-th time. */
  readonly killAt?: { readonly point: FaultPoint; readonly time: number }
  /** Limits the size of the files that it writes, to simulate a failing disk. */
  readonly fileKilobytesMax?: number
  /** Exits after resolving a failed append and making one more. */
  readonly untilSettled?: boolean
  /** Serves snapshots of its journal, as central does. */
  readonly servesSnapshots?: boolean
}

/** A child process that appends to a journal indefinitely and prints each acknowledgement. */
export interface WriterProcess {
  /** Output lines: `opened SEQ`, `acknowledged SEQ`, `failed CODE`, `settled SEQ|none`, `refused CODE`. */
  readonly lines: AsyncIterableIterator<string>
  kill(): Promise<void>
  readonly ended: Promise<void>
}

export function startWriter(t: ExecutionContext, options: WriterOptions): WriterProcess {
  const command = [process.execPath, fileURLToPath(import.meta.url), JSON.stringify(options)]
  const limited = `ulimit -f ${(options.fileKilobytesMax ?? 0) * SHELL_BLOCKS_PER_KILOBYTE}; exec "$0" "$@"`
  const full = options.fileKilobytesMax === undefined ? command : ['sh', '-c', limited, ...command]
  const child: ChildProcess = spawn(full[0] ?? '', full.slice(1), { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(child, 'close').then(() => undefined)
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await ended
  }
  t.teardown(kill)
  if (child.stdout === null) throw new TypeError('the process has no output')
  return { lines: createInterface(child.stdout)[Symbol.asyncIterator](), kill, ended }
}

/** POSIX counts `ulimit -f` in blocks of 512 bytes. */
const SHELL_BLOCKS_PER_KILOBYTE = 2

async function write(options: WriterOptions): Promise<void> {
  const journal = await SqliteJournal.open(options.dataDir, { faults: faultsOf(options) })
  if (options.servesSnapshots === true)
    await openSnapshotSocket(journal.store, journalPaths(options.dataDir).snapshotSocket)
  let { seq } = await journal.head()
  print(`opened ${seq}`)
  for (;;) {
    const payload = new Uint8Array(options.payloadBytes ?? 100).fill(seq)
    const records = sampleDrafts(seq + 1, options.batch).map(draft => ({ ...draft, payload }))
    try {
      const head = await journal.append({ expectedSeq: seq, records, blobs: [] })
      seq = head.seq
      print(`acknowledged ${seq}`)
    } catch (error) {
      if (!isKonorError(error)) throw error
      print(`failed ${error.code}`)
      print(`settled ${(await journal.find(records[0]?.id ?? '')) ?? 'none'}`)
      seq = (await journal.head()).seq
      const head = await journal.append({ expectedSeq: seq, records: [sampleDraft(seq + 1)], blobs: [] })
      print(`acknowledged ${head.seq}`)
      if (options.untilSettled === true) return journal.close()
      throw error
    }
  }
}

function faultsOf({ killAt }: WriterOptions): Faults {
  let times = 0
  return {
    hit(point) {
      if (point === killAt?.point && ++times === killAt.time) process.kill(process.pid, 'SIGKILL')
    },
  }
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

const options = process.argv[2]
if (process.argv[1] === fileURLToPath(import.meta.url) && options !== undefined) {
  try {
    await write(JSON.parse(options) as WriterOptions)
  } catch (error) {
    if (!isKonorError(error)) throw error
    print(`refused ${error.code}`)
  }
}
