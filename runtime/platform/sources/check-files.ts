import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { SourceProblem } from '../../core/contract/source-views.ts'
import { DOCUMENTS_MAX } from '../../core/manifest/manifest-bounds.ts'
import { addressOfDocument, type ManifestDocument } from '../../core/manifest/manifest-document.ts'
import type { ReadManifests } from '../../core/manifest/parse-manifests.ts'
import { type FoundFile, unreadable } from './disk/source-folder.ts'
import { yieldToEventLoop, refuseRefuted } from '../../server/central/writes/refuse-refuted.ts'
import { withOfferFiles } from '../offers/offer-files.ts'

/**
 * The kinds that a platform team manages. Deployments and values have approvals and undo, which a source would bypass.
 */
const SUPPORTED_KINDS = ['offer', 'rule', 'schema', 'team', 'policy', 'namespace', 'check']
const PROBLEM_LENGTH_MAX = 500

export interface GoodFile {
  readonly file: string
  readonly documents: readonly ManifestDocument[]
}

export interface BadFile {
  readonly file: string
  readonly text: string
  readonly problems: readonly SourceProblem[]
}

export interface CheckedFiles {
  readonly good: readonly GoodFile[]
  readonly bad: readonly BadFile[]
}

/**
 * Validates each file independently, like `konor apply`. Checks that depend on the state run when the file is applied.
 */
export async function checkFiles(files: readonly FoundFile[], read: ReadManifests): Promise<CheckedFiles> {
  const good: GoodFile[] = []
  const bad: BadFile[] = []
  let count = 0
  for (const found of files) {
    const { file, text } = found
    const outcome = await checkFile(found, read)
    if ('problems' in outcome) bad.push({ file, text, ...outcome })
    else good.push({ file, ...outcome })
    count += 'problems' in outcome ? 1 : outcome.documents.length
    if (count > DOCUMENTS_MAX)
      throw unreadable(`it has more than ${DOCUMENTS_MAX} documents: split it into several sources`)
    await yieldToEventLoop()
  }
  return { good, bad }
}

async function checkFile(
  { fault, ...source }: FoundFile,
  read: ReadManifests,
): Promise<Pick<GoodFile, 'documents'> | Pick<BadFile, 'problems'>> {
  const { file } = source
  if (fault !== undefined) return { problems: [problemAt(file, 1, fault)] }
  let documents: readonly ManifestDocument[] = []
  try {
    documents = await read([source])
    const problems = documents.flatMap(document => {
      if (SUPPORTED_KINDS.includes(document.kind === 'Plain' ? document.of : document.kind.toLowerCase()))
        return []
      const message = `${addressOfDocument(document)} cannot be managed by a source, which supports only the kinds ${SUPPORTED_KINDS.join(', ')}: use konor apply`
      return [problemAt(file, document.origin.line, message)]
    })
    return problems.length > 0
      ? { problems }
      : { documents: await refuseRefuted(withOfferFiles(documents, [source])) }
  } catch (thrown) {
    return { problems: problemsOf({ file, documents }, thrown) }
  }
}

/**
 * Converts a rejection into a file's problems. Rethrows errors that are not the file's fault, such as a lost leader.
 */
export function problemsOf({ file, documents }: GoodFile, thrown: unknown): readonly SourceProblem[] {
  if (!isKonorError(thrown) || thrown.spec.retryable) throw thrown
  const placed = thrown.errors.flatMap(({ line, pointer, message }) =>
    line === undefined ? [] : [problemAt(file, line, pointer ? `${pointer}: ${message}` : message)],
  )
  if (placed.length > 0) return placed
  const words = thrown.message.split(/[\s,:]+/)
  const named = documents.find(
    one => words.includes(addressOfDocument(one)) || ('name' in one && words.includes(one.name)),
  )
  return [problemAt(file, (named ?? documents[0])?.origin.line ?? 1, thrown.message)]
}

/** A `FILE:LINE: ` prefix in the message overrides `line`. */
export function problemAt(file: string, line: number, message: string): SourceProblem {
  const [, own, rest] = (message.startsWith(file) && /^:(\d+): (.*)$/s.exec(message.slice(file.length))) || []
  return {
    file,
    line: Number(own ?? line),
    message: (rest ?? message).slice(0, PROBLEM_LENGTH_MAX).toWellFormed(),
  }
}
