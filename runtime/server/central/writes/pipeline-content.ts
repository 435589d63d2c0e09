// Names what must happen before a pipeline's files can become a change request.

import { addressNamed } from '../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { FOLD_VERSION } from '../../../../actors/domain/fold-version.ts'
import { namespacePaths, namespacesOf } from '../../../core/governance/namespaces.ts'
import { EVERYONE, memberOf, userOf } from '../../../core/governance/user.ts'
import { checkDeclared, checkUndo } from '../../../core/leader/commands/declare-rights.ts'
import type { FoldHooks } from '../../../core/leader/commands/command.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import type { DeclareBody, DocumentChange } from '../../../core/leader/commands/declare-body.ts'
import { USERS_NAMED_MAX } from '../../../core/leader/commands/in-use.ts'
import { groupsLayering } from '../../../core/leader/state-queries.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { isRequestable } from './request-content.ts'
import { rawDocuments } from './request-sources.ts'
import { shellWord } from '../../../lib/text/shell-word.ts'

/** Returns an error if an apply that needs approval also deletes something, or changes a kind that no request holds. */
export function requestObstacle(
  view: StateView,
  hooks: readonly FoldHooks[],
  sources: readonly ManifestSource[],
  body: DeclareBody,
): KonorError | undefined {
  const { sets, job, documents = [] } = body
  const changed = documents.filter(({ kind }) => !isRequestable(kind))
  const deleted = sets.flatMap(({ path, declare }) => (declare === null ? path : []))
  const obstacles = [
    ...(changed.length > 0 ? [changeAdvice(sources, changed, roleFor(view, hooks, body, changed))] : []),
    ...(deleted.length > 0 ? [deletionAdvice(view, deleted)] : []),
  ]
  if (obstacles.length === 0) return undefined
  return new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `these files need a change request. ${[obstacles.join('. '), ...continuingJobWarnings(view, job)].join('; ')}`,
  )
}

/** Tries the direct change as a member of every admin team. */
function roleFor(
  view: StateView,
  hooks: readonly FoldHooks[],
  body: DeclareBody,
  documents: readonly DocumentChange[],
): string {
  const teams = namespacePaths(view).flatMap(path => namespacesOf(view, path)[0]?.spec.roles?.admin ?? [])
  const admin = { ...userOf(view, memberOf(EVERYONE)), teams: new Set([EVERYONE, ...teams]) }
  const addresses = new Set<string>(documents.map(({ kind, name }) => addressNamed(kind, name)))
  const references = (body.references ?? []).filter(({ from }) => addresses.has(from))
  const direct = { ...body, sets: [], groups: [], policies: [], documents, references }
  return checkDeclared(hooks, view, admin, direct, FOLD_VERSION) ? 'an operator' : 'an admin'
}

function changeAdvice(
  sources: readonly ManifestSource[],
  changed: readonly DocumentChange[],
  role: string,
): string {
  const names = new Set(changed.map(({ kind, name }) => `${kind} ${name}`))
  const files = sources
    .map(source => ({ file: source.file, all: rawDocuments(source) }))
    .filter(({ all }) =>
      all.some(({ kind, metadata }) => names.has(`${kind.toLowerCase()} ${metadata.path ?? metadata.name}`)),
    )
  const what = `A request cannot change ${keysText([...names])}`
  if (files.some(({ all }) => all.some(({ kind }) => isRequestable(kind))))
    return `${what}. Move each such document to a separate file. As ${role}, first run \`konor apply -f FILE\`, and try again`
  const flags = files.slice(0, USERS_NAMED_MAX).map(({ file }) => `-f ${shellWord(file)}`)
  return `${what}. As ${role}, first run \`konor apply ${flags.join(' ')}\`, and try again`
}

function deletionAdvice(view: StateView, paths: readonly string[]): string {
  const isUsed = paths.some(path => groupsLayering(view, path).length > 0)
  const command = paths
    .slice(0, USERS_NAMED_MAX)
    .map(path => `konor delete configset ${path}${isUsed ? ' --force' : ''} --wait`)
    .join(' && ')
  const how = isUsed
    ? 'Keep each file until the removal from its groups has committed, and delete it in a later merge. Or, as an operator'
    : 'As an admin'
  return `A request cannot delete ${keysText(paths)}. ${how}, first run \`${command}\`, and try again`
}

/** A revert that waits for its review does not stop the job that it reverts. */
export function continuingJobWarnings(view: StateView, job: DeclareBody['job']): readonly string[] {
  const reader = readerOf(view, job.by)
  return (job.replaces ?? [])
    .filter(id => reader.mayList(jobAddress(id)))
    .map(id =>
      // Only `rollback: approval` denies an undo to central itself.
      checkUndo(view, userOf(view, 'system'), id) === undefined
        ? `job ${id} continues meanwhile. To stop it now, a publisher runs: konor job undo ${id}`
        : `job ${id} continues meanwhile, and rollback: approval forbids job undo. To keep it from further groups, a publisher runs: konor job cancel ${id}`,
    )
}
