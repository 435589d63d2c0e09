import { serialize } from 'node:v8'
import { parentPort, workerData } from 'node:worker_threads'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { canonicalForm } from '../../../core/manifest/canonical-entries.ts'
import { parseFiles } from '../../../core/manifest/parse-manifests.ts'
import type { ThreadMessage, ThreadRequest } from './read-in-thread.ts'
import type { Kind } from '../../../core/kinds/kind.ts'

/** A worker thread that parses the manifests of one request and exits. */
async function read({ kindsUrl, sources }: ThreadRequest): Promise<ThreadMessage> {
  const { KINDS } = (await import(kindsUrl)) as { readonly KINDS: readonly Kind[] }
  try {
    const files = parseFiles(sources, KINDS, { deferChecks: true }).map(declared => {
      const forms = declared.map(({ document }) =>
        document.kind === 'ConfigSet' ? canonicalForm(document.entries) : undefined,
      )
      return serialize({ declared, forms })
    })
    return { files }
  } catch (thrown) {
    if (!isKonorError(thrown)) throw thrown
    const { code, message, errors, details } = thrown
    return { refused: { code, message, errors, details } }
  }
}

// A thread has no origin.
// eslint-disable-next-line unicorn/require-post-message-target-origin
parentPort?.postMessage(await read(workerData as ThreadRequest))
