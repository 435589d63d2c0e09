import { posix } from 'node:path'
import type {
  ManifestDocument,
  ManifestSource,
  PlainDocument,
} from '../../core/manifest/manifest-document.ts'
import { type OfferSpec, engineOf } from '../../../actors/deployment/offer.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { OFFER_FILES_MAX, OFFER_BYTES_MAX } from './kind.ts'
import { OFFER_PARENT_DEPTH_MAX } from '../../network/links/runner-protocol.ts'
import { SCRIPT_PROGRAMS } from '../../../actors/domain/engine-plan.ts'

/** Attaches module files to offers, from the manifest upload or from `spec`. */
export function withOfferFiles(
  documents: readonly ManifestDocument[],
  sources: readonly ManifestSource[],
): readonly ManifestDocument[] {
  return documents.map(document => {
    if (document.kind !== 'Plain' || document.of !== 'offer') return document
    const { files: inline, modes: declaredModes, ...rest } = document.spec as unknown as OfferSpec
    const source = sources.find(({ file }) => file === document.origin.file)
    const beside = source?.offers?.[document.name] ?? {}
    const modes = Object.entries({ ...source?.modes?.[document.name], ...declaredModes }).map(
      ([name, mode]) => [posix.normalize(name), mode] as const,
    )
    const spec = { ...rest, ...(modes.length > 0 && { modes: Object.fromEntries(modes) }) }
    const given = [
      ...Object.entries(beside).map(([name, base64]) => [name, Buffer.from(base64, 'base64')] as const),
      ...Object.entries(inline ?? {}).map(([name, text]) => [name, Buffer.from(text)] as const),
    ]
    const files = Object.fromEntries(
      given.map(([name, bytes]) => [posix.normalize(name), Uint8Array.from(bytes)]),
    )
    rejectInvalidFiles(document, spec, files)
    return { ...document, spec: spec as unknown as Readonly<Record<string, CborValue>>, files }
  })
}

function rejectInvalidFiles(
  { name, origin }: PlainDocument,
  spec: OfferSpec,
  files: Record<string, Uint8Array>,
): void {
  const refusal = (why: string) =>
    new KonorError('KONOR_ENGINE_INVALID', `${origin.file}:${origin.line}: offer ${name} ${why}`, {
      details: { offer: name },
    })
  const names = Object.keys(files)
  const sizeBytes = Object.values(files).reduce((sum, { length }) => sum + length, 0)
  if (names.length > OFFER_FILES_MAX || sizeBytes > OFFER_BYTES_MAX)
    throw refusal(
      `has ${names.length} files with ${sizeBytes} bytes in total: the limits are ${OFFER_FILES_MAX} files and ${OFFER_BYTES_MAX} bytes`,
    )
  const isUnsafePath = (path: string): boolean =>
    path.startsWith('/') ||
    path.includes('\0') ||
    `${path}/`.startsWith('../'.repeat(OFFER_PARENT_DEPTH_MAX + 1))
  const unsafe = names.find(path => isUnsafePath(path) || /(^|\/)\.{0,2}$/.test(path))
  if (unsafe !== undefined)
    throw refusal(
      `has an invalid file path ${JSON.stringify(unsafe)}: expected a path relative to its manifest`,
    )
  const stray = Object.keys(spec.modes ?? {}).find(path => !Object.hasOwn(files, path))
  if (stray !== undefined)
    throw refusal(`sets a mode for ${JSON.stringify(stray)}, but that file does not exist`)
  for (const { engine, module } of spec.engines.map(engineOf).filter(one => !one.module.startsWith('/'))) {
    const folder = posix.join(module, '/').replace(/^\.\/$/, '')
    if (isUnsafePath(folder) || !names.some(path => path.startsWith(folder)))
      throw refusal(
        `has no files in ${module}: use konor apply -f, which uploads the directory next to the manifest, or set spec.files`,
      )
    const missing =
      engine === 'script' ? SCRIPT_PROGRAMS.filter(one => !names.includes(`${folder}${one}`)) : []
    if (missing.length > 0) throw refusal(`is missing the scripts ${missing.join(', ')} in ${module}`)
  }
}
