import { parentPort, workerData } from 'node:worker_threads'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { KINDS } from '../../../core/kinds/kinds.ts'
import { canonicalForm } from '../../../core/manifest/canonical-entries.ts'
import type { ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { parseManifests } from '../../../core/manifest/parse-manifests.ts'
import type { ThreadAnswer } from './read-in-thread.ts'

/** A thread that reads the manifests of one request, and ends. */
function read(sources: readonly ManifestSource[]): ThreadAnswer {
  try {
    const documents = parseManifests(sources, KINDS, { deferChecks: true })
    const forms = documents.map(document =>
      document.kind === 'ConfigSet' ? canonicalForm(document.entries) : undefined,
    )
    return { documents, forms }
  } catch (thrown) {
    if (!isKonorError(thrown)) throw thrown
    const { code, message, errors, details } = thrown
    return { refused: { code, message, errors, details } }
  }
}

// A thread has no origin.
// eslint-disable-next-line unicorn/require-post-message-target-origin
parentPort?.postMessage(read(workerData as readonly ManifestSource[]))
