import { deserialize } from 'node:v8'
import { Worker } from 'node:worker_threads'
import type { ErrorCode } from '../../../../actors/domain/errors/index.ts'
import { type ErrorDetail, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { type CanonicalForm, rememberForm } from '../../../core/manifest/canonical-entries.ts'
import { refuseLargeSources } from '../../../core/manifest/manifest-bounds.ts'
import type { ManifestSource } from '../../../core/manifest/manifest-document.ts'
import {
  type Declared,
  joinFiles,
  parseFiles,
  type ReadManifests,
} from '../../../core/manifest/parse-manifests.ts'
import type { Kind } from '../../../core/kinds/kind.ts'
import type { Registry } from '../../../core/leader/module.ts'
import { ParsedFiles } from './parsed-files.ts'
import { yieldToEventLoop } from './refuse-refuted.ts'

/** Longer texts are parsed in a worker thread. A shorter text parses faster than a thread starts. */
const THREAD_LENGTH_MIN = 256 * 1024
/** Thread memory limit. Fits a million tokens, which is the limit per file. */
const THREAD_MEMORY_MB_MAX = 1_536

/** Maximum large manifests queued for the thread, each up to 20 MiB. */
export const READS_WAITING_MAX = 8

/** Each file is a serialized `ThreadFile`, so that central can decode them one at a time. */
export type ThreadMessage = { readonly files: readonly Uint8Array[] } | { readonly refused: ThreadError }

interface ThreadFile {
  readonly declared: readonly Declared[]
  /** The canonical form of each ConfigSet's entries. */
  readonly forms: readonly (CanonicalForm | undefined)[]
}

type ParseFiles = (...given: Parameters<ReadManifests>) => Promise<readonly (readonly Declared[])[]>

/** Kinds contain functions, which cannot be sent to a thread. The thread imports `KINDS` from `kindsUrl`. */
export interface ThreadRequest {
  readonly kindsUrl: string
  readonly sources: readonly ManifestSource[]
}

interface ThreadError {
  readonly code: ErrorCode
  readonly message: string
  readonly errors: readonly ErrorDetail[]
  readonly details: Readonly<Record<string, unknown>>
}

/**
 * Parses the files that it has not seen, and large ones in a thread, one submission at a time.
 * 20 MiB of YAML takes seconds and a gigabyte, which would
 * block all other work or crash a small central. Throws `KONOR_ENGINE_QUEUE_FULL` if `READS_WAITING_MAX` are already
 * queued.
 */
export function createThreadReader(kinds: readonly Kind[], parseInThread: ParseFiles): ReadManifests {
  const cache = new ParsedFiles()
  let last: Promise<unknown> = Promise.resolve()
  let open = 0
  const isLong = (sources: readonly ManifestSource[]): boolean =>
    sources.reduce((sum, one) => sum + (cache.get(one) ? 0 : one.text.length), 0) >= THREAD_LENGTH_MIN
  const read: ReadManifests = async (sources, pause) => {
    const known = sources.map(one => cache.get(one))
    const missing = sources.filter((_, index) => known[index] === undefined)
    const parsed = isLong(missing)
      ? await parseInThread(missing, pause)
      : parseFiles(missing, kinds, { deferChecks: true })
    for (const [index, source] of missing.entries()) cache.set(source, parsed[index] ?? [])
    let next = 0
    return joinFiles(
      sources,
      known.map(one => one ?? parsed[next++] ?? []),
    )
  }
  return async (sources, pause) => {
    refuseLargeSources(sources)
    if (!isLong(sources)) return read(sources)
    if (open > READS_WAITING_MAX) throw busy()
    open++
    const reading = last.then(() => read(sources, pause)).finally(() => open--)
    last = reading.catch(() => undefined)
    return reading
  }
}

function busy(): KonorError {
  const details = { bound: 'READS_WAITING_MAX', max: READS_WAITING_MAX }
  const message = `${READS_WAITING_MAX} large manifests are already waiting to be parsed: try again later`
  return new KonorError('KONOR_ENGINE_QUEUE_FULL', message, { details })
}

async function readInThread(
  kindsUrl: URL,
  ...[sources, pause]: Parameters<ParseFiles>
): ReturnType<ParseFiles> {
  const answer = await runThread({ kindsUrl: kindsUrl.href, sources })
  if ('refused' in answer) {
    const { code, message, errors, details } = answer.refused
    throw new KonorError(code, message, { errors, details })
  }
  const files: (readonly Declared[])[] = []
  for (const bytes of answer.files) {
    const { declared, forms } = deserialize(bytes) as ThreadFile
    for (const [index, { document }] of declared.entries()) {
      const form = forms[index]
      // The decoded bytes are a view of the whole file.
      if (document.kind === 'ConfigSet' && form !== undefined)
        rememberForm(document.entries, { ...form, bytes: form.bytes.slice() })
    }
    files.push(declared)
    await (pause ?? yieldToEventLoop)()
  }
  return files
}

function runThread(request: ThreadRequest): Promise<ThreadMessage> {
  const worker = new Worker(new URL('manifest-thread.js', import.meta.url), {
    workerData: request,
    resourceLimits: { maxOldGenerationSizeMb: THREAD_MEMORY_MB_MAX },
    // Some of the parent's flags are not allowed in a worker thread.
    execArgv: [],
  })
  return new Promise((resolve, reject) => {
    worker.on('message', resolve)
    worker.on('error', cause => reject(outOfMemory(cause) ?? cause))
    worker.on('exit', () => reject(new Error('the manifest parser thread exited without a result')))
  })
}

function outOfMemory(cause: unknown): KonorError | undefined {
  if (!(cause instanceof Error) || !('code' in cause) || cause.code !== 'ERR_WORKER_OUT_OF_MEMORY')
    return undefined
  const message = `The manifests are too large to parse in ${THREAD_MEMORY_MB_MAX} MB of memory: split them into several jobs`
  return new KonorError('KONOR_MANIFEST_TOO_LARGE', message, { cause })
}

/** Returns the option that makes central parse large manifests in a thread, if the kinds can be imported there. */
export function threadReaderOption({
  registry,
  kindsUrl,
}: {
  readonly registry: Registry
  readonly kindsUrl?: URL
}): { readonly readManifests?: ReadManifests } {
  return kindsUrl
    ? { readManifests: createThreadReader(registry.kinds, (...given) => readInThread(kindsUrl, ...given)) }
    : {}
}
