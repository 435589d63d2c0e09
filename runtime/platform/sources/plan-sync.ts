import { type Address, addressNamed, pathAfterKind } from '../../../actors/domain/address.ts'
import type { SourceProblem } from '../../core/contract/source-views.ts'
import { type OwnedDocument, owningSource, syncStateOf } from '../../core/governance/sync-state.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { isDeclared } from '../../core/leader/prepare/versions/documents-to-changes.ts'
import { addressOfDocument, type ManifestDocument } from '../../core/manifest/manifest-document.ts'
import { type BadFile, type CheckedFiles, type GoodFile, problemAt } from './check-files.ts'
import { namespacesOf } from '../../core/governance/namespaces.ts'
import { userOf } from '../../core/governance/user.ts'
import { isMassDeletion } from '../../core/governance/mass-deletion.ts'

export interface SyncPlan {
  /** Files whose documents conflict with no other file or source. */
  readonly files: readonly GoodFile[]
  readonly problems: readonly SourceProblem[]
  /** Documents that the source still owns. Those missing from its files are marked `gone`. */
  readonly owned: ReadonlyMap<string, OwnedDocument>
}

/** Determines which files of a source may be applied and which documents were removed. */
export function planSync(
  view: StateView,
  source: string,
  { good, bad }: CheckedFiles,
  prune: boolean,
): SyncPlan {
  const before = Object.entries(syncStateOf(view, source).documents).filter(
    ([address]) => isDeclared(view, address) && owningSource(view, address)?.name === source,
  )
  const places = filesByAddress(good, new Map(before))
  const clashes = good.map(one => clashesOf(view, source, one, places))
  const isGone = ([address, { file }]: (typeof before)[number]): boolean =>
    !places.has(address) && !bad.some(one => one.file === file || mayDeclare(one, address))
  const present = before.filter(([, { gone }]) => gone === undefined)
  const isMostGone = isMassDeletion(present.filter(isGone).length, present.length)
  const owned = before.map((entry): (typeof before)[number] => {
    const [address, { gone, reason: _, ...place }] = entry
    if (!isGone(entry)) return [address, places.has(address) || gone === undefined ? place : entry[1]]
    // A held deletion stays held, so that new files cannot dilute the mass deletion check.
    const isHeld = !prune && (gone === undefined ? isMostGone : gone === 'held')
    return [address, { ...place, gone: isHeld ? 'held' : 'due' }]
  })
  return {
    files: good.filter((_, index) => clashes[index]?.length === 0),
    problems: [...bad.flatMap(one => one.problems), ...clashes.flat()],
    owned: new Map(owned),
  }
}

/** Maps each address to its file. If several files declare it, the previous file wins, or else the first. */
function filesByAddress(files: readonly GoodFile[], before: SyncPlan['owned']): ReadonlyMap<string, string> {
  const places = new Map<string, string>()
  for (const { file, documents } of files)
    for (const address of documents.map(addressOfDocument))
      if (!places.has(address) || before.get(address)?.file === file) places.set(address, file)
  return places
}

function clashesOf(
  view: StateView,
  source: string,
  { file, documents }: GoodFile,
  places: ReadonlyMap<string, string>,
): readonly SourceProblem[] {
  return documents.flatMap(document => {
    const address = addressOfDocument(document)
    const foreign = ownershipViolation(view, source, document)
    if (foreign !== undefined) return [problemAt(file, document.origin.line, `${address} ${foreign}`)]
    const owner = owningSource(view, address)
    const isOthers = owner !== undefined && owner.name !== source && owner.gone === undefined
    if (!isOthers && places.get(address) === file) return []
    const where = isOthers ? `${owner.file} of source ${owner.name}` : places.get(address)
    return [
      problemAt(
        file,
        document.origin.line,
        `${address} is already declared in ${where}: remove one of the two`,
      ),
    ]
  })
}

/**
 * A Source with an owner accepts only documents of that Namespace. The fold authorizes every change, but a Source also
 * adopts unchanged documents, which locks them against other editors.
 */
function ownershipViolation(view: StateView, source: string, document: ManifestDocument): string | undefined {
  const { adminOf } = userOf(view, addressNamed('source', source))
  if (adminOf === undefined || document.kind === 'ConfigSet') return undefined
  const place = document.name.startsWith('/') ? document.name : document.namespace
  if (place !== undefined && namespacesOf(view, place).some(({ path }) => path === adminOf)) return undefined
  return `is outside Namespace ${adminOf}, which owns this source: set its path or metadata.namespace within that Namespace`
}

/**
 * A document may have moved into an unparsable file. It is not treated as removed while such a file contains its name.
 */
function mayDeclare({ text }: BadFile, address: string): boolean {
  const name = pathAfterKind(address as Address).replaceAll('.', '\\.')
  return new RegExp(`(name|path)["']?\\s*:\\s*["']?/?${name}(?![\\w./-])`).test(text)
}
