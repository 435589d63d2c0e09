import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { ManifestDocument, ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { parseManifests } from '../../../core/manifest/parse-manifests.ts'
import { refuseRefuted } from './refuse-refuted.ts'
import type { WritesContext } from './writes-context.ts'
import type { Registry } from '../../../core/leader/module.ts'

/** Parses manifests. Throws if they are invalid. */
export type ReadSources = (sources: readonly ManifestSource[]) => readonly ManifestDocument[]

/**
 * Parses manifests before their input is prepared, because preparation blocks all other writes and large manifests
 * take seconds. The returned function replays the result for the same texts and parses any other text synchronously.
 */
export async function parseAhead(
  { leader: { registry }, readManifests }: Pick<WritesContext, 'leader' | 'readManifests'>,
  sources: readonly ManifestSource[],
): Promise<ReadSources> {
  const parseNow = parserOf(registry)
  if (sources.length === 0) return parseNow
  const outcome = await outcomeOf(async () =>
    refuseRefuted(
      readManifests === undefined
        ? parseNow(sources)
        : withAttachedFiles(registry, await readManifests(sources), sources),
    ),
  )
  return readerWith(registry, sources, outcome)
}

/** Returns a parser that already has the outcome for `sources`. */
export function readerWith(
  registry: Registry,
  sources: readonly ManifestSource[],
  outcome: () => readonly ManifestDocument[],
): ReadSources {
  return given => (isSame(given, sources) ? outcome() : parserOf(registry)(given))
}

function parserOf(registry: Registry): ReadSources {
  return given =>
    withAttachedFiles(registry, parseManifests(given, registry.kinds, { deferChecks: true }), given)
}

/** Defers a parse error until the documents are requested, because a draft may be invalid. */
async function outcomeOf(
  read: () => Promise<readonly ManifestDocument[]>,
): Promise<() => readonly ManifestDocument[]> {
  try {
    const documents = await read()
    return () => documents
  } catch (thrown) {
    const isOfText =
      isKonorError(thrown) && !thrown.spec.retryable && thrown.code !== 'KONOR_MANIFEST_TOO_LARGE'
    if (!isOfText) throw thrown
    return () => {
      throw thrown
    }
  }
}

function isSame(one: readonly ManifestSource[], other: readonly ManifestSource[]): boolean {
  return (
    one.length === other.length &&
    one.every(({ file, text }, index) => file === other[index]?.file && text === other[index].text)
  )
}

export function withAttachedFiles(
  { applyHooks }: Registry,
  documents: readonly ManifestDocument[],
  sources: readonly ManifestSource[],
): readonly ManifestDocument[] {
  return applyHooks.reduce((all, hook) => hook.attachFiles?.(all, sources) ?? all, documents)
}
