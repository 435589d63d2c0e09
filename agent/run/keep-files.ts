import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { visibleText } from '../../runtime/ports/printable-text.ts'
import { connectClient } from '../sdk/connect.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { type GivenFile, parseGivenFile, textOfGivenFile } from './run-command-options.ts'
import { rememberFile, writeEntriesFile } from './write-entries-file.ts'
import { stalenessText } from './running-command.ts'

/** The files are for another program, often of another user: the group may read them. */
const SHARED_FILE_MODE = 0o640
/** How long the agent may be away at the start. */
const CONNECT_TIMEOUT_MS = 10_000

export interface KeepFilesOptions {
  readonly group: string
  /** As after `--file`. */
  readonly files: readonly string[]
  /** End as soon as the files are written for the first time. */
  readonly once?: boolean
  readonly socket?: string
  /** What the agent calls this program; default `files`. */
  readonly process?: string
  /** Ends it in good order. */
  readonly signal: AbortSignal
  /** Default: standard error. */
  readonly say?: (line: string) => void
}

/**
 * `konor run` without a command: keeps files as the group has them, for a program that it cannot start or signal, such
 * as one in another container. Here a revision is *applied* when every file is written and synced. Whether anything has
 * read them is not known. Values that cannot be written are rejected, and the files stay as they were. Throws
 * `KONOR_RUN_USAGE`, `KONOR_SOCKET_UNREACHABLE`, `KONOR_SOCKET_GROUP_UNKNOWN`, `KONOR_RUN_FILE_FAILED` for the first
 * files, and with `once` whatever the writing throws.
 */
export async function keepFiles(options: KeepFilesOptions): Promise<void> {
  const { group, socket, signal, once = false, say = sayToStderr } = options
  const files = options.files.map(parseGivenFile)
  if (files.length === 0)
    throw new KonorError('KONOR_RUN_USAGE', 'give a command after --, or --file to keep files without one')
  let end: (error?: unknown) => void = () => {}
  const ended = new Promise<unknown>(resolve => (end = resolve))
  signal.addEventListener('abort', () => end(), { once: true })
  let hasWritten = false
  const write = async (snapshot: Snapshot): Promise<void> => {
    try {
      if (await writeAll(files, snapshot)) say(`wrote revision ${snapshot.revision} of ${group}`)
      hasWritten = true
      if (once) end()
    } catch (thrown) {
      // No revision mends a missing folder. A supervisor shows this end, and starts the next attempt.
      if (once || (!hasWritten && isKonorError(thrown, 'KONOR_RUN_FILE_FAILED'))) end(thrown)
      else say(`revision ${snapshot.revision} is rejected: ${(thrown as Error).message}`)
      throw thrown
    }
  }
  const client = await connectClient(
    {
      group,
      process: options.process ?? 'files',
      require: true,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      ...(socket === undefined ? {} : { socket }),
    },
    { warn: say, onStart: write, signal },
  ).catch((thrown: unknown) => (signal.aborted ? undefined : Promise.reject(thrown)))
  if (client === undefined) return
  client.onStale(isStale => say(stalenessText(isStale)))
  client.onChange(({ next }) => write(next))
  if (client.snapshot.activation === 0)
    say(`group ${group} holds nothing yet: waiting for its first revision`)
  // The SDK's timers keep no process alive, and while the agent restarts nothing else does.
  const alive = setInterval(() => {}, CONNECT_TIMEOUT_MS)
  const error = await ended
  clearInterval(alive)
  await client.idle()
  await client.close()
  if (error !== undefined) throw error
}

/** Resolves with whether any file changed. When one cannot be written, those before it are put back. */
async function writeAll(files: readonly GivenFile[], { values }: Snapshot): Promise<boolean> {
  const texts = files.map(file => [file.path, textOfGivenFile(file, values)] as const)
  const changed: (() => Promise<void>)[] = []
  try {
    for (const [path, text] of texts) {
      const putBack = await rememberFile(path)
      if (await writeEntriesFile(path, text, SHARED_FILE_MODE)) changed.push(putBack)
    }
  } catch (thrown) {
    for (const putBack of changed) await putBack()
    throw thrown
  }
  return changed.length > 0
}

function sayToStderr(line: string): void {
  process.stderr.write(`konor run: ${visibleText(line)}\n`)
}
