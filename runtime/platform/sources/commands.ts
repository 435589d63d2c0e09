import { addressNamed, documentAddress, documentKind } from '../../../actors/domain/address.ts'
import { policyAddress } from '../../../actors/domain/addresses.ts'
import type { Instruction, InputRefusal } from '../../../actors/domain/instruction.ts'
import { userOf } from '../../core/governance/user.ts'
import { contextAt, contextOf } from '../../core/kernel/actor-record.ts'
import type { Input, CommandHandler } from '../../core/kernel/input.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { owningSource, SYNC_KIND, syncStateOf } from '../../core/governance/sync-state.ts'
import {
  type DeclareBody,
  declareDocument,
  type DocumentChange,
  SEAL_ACTION,
  versionOf,
} from '../../core/leader/commands/declare-body.ts'
import { findMap } from '../../lib/collections/find-map.ts'
import { ownsSourceChange } from '../access-rules.ts'

/** Each source costs a copy on central's disk, and a secret that every webhook call is checked against. */
export const SOURCES_MAX = 32

/** Records the result of polling a source when no job records it. */
export const syncCommand: CommandHandler<DocumentChange> = (view, { body: change, by }) => {
  const { commit = null } = change.declare?.spec ?? {}
  return {
    audit: { action: 'source.sync', resource: addressNamed('source', change.name), detail: { commit } },
    instructions: [declareDocument(view, change, by, '')],
    reply: null,
  }
}

/** Releases the documents of a deleted source. They remain and can be edited manually. */
export function releaseDocuments(view: StateView, { documents = [], job }: DeclareBody): Instruction[] {
  return documents.flatMap(({ kind, name, declare }) => {
    const base = kind === 'source' && declare === null ? versionOf(view, documentAddress(SYNC_KIND, name)) : 0
    return base === 0 ? [] : [declareDocument(view, { kind: SYNC_KIND, name, base, declare }, job.by, job.id)]
  })
}

/** Checks an input against the rules for sources, with or without Namespaces. Returns undefined if allowed. */
export function checkSources(view: StateView, { route, by, body }: Input): InputRefusal | undefined {
  if (route === 'delete-policy')
    return checkOwned(view, by, policyAddress((body as { readonly policy: string }).policy), true)
  if (route !== 'declare') return undefined
  const { documents = [], policies = [], action } = body as unknown as Partial<DeclareBody>
  // Resealing changes no value.
  if (action === SEAL_ACTION) return undefined
  const changed = policies.filter(({ name, namespace, digest }) => {
    const before = contextAt(view, policyAddress(name))
    return before?.digest !== digest || before.namespace !== namespace
  })
  return (
    checkDeclaredSources(view, by, documents) ??
    findMap(documents, one =>
      checkOwned(view, by, documentAddress(one.kind, one.name), one.declare === null),
    ) ??
    findMap(changed, ({ name }) => checkOwned(view, by, policyAddress(name), false))
  )
}

function checkDeclaredSources(
  view: StateView,
  by: string,
  documents: readonly DocumentChange[],
): InputRefusal | undefined {
  const sources = documents.filter(({ kind }) => kind === 'source')
  if (sources.length === 0) return undefined
  const person = userOf(view, by)
  if (!person.isOperator && !sources.every(change => ownsSourceChange(view, person, change))) {
    const message = `${by} may not change a Source: a Source can read central's files and grant roles, so this requires the root key or an operator`
    return { code: 'KONOR_ENGINE_DENIED', message, details: { needed: 'admin' } }
  }
  const owning = sources.find(
    ({ name, declare }) =>
      declare?.spec['target'] === true && Object.keys(syncStateOf(view, name).documents).length > 0,
  )
  if (owning !== undefined) {
    const message = `source ${owning.name} owns documents, so it cannot become a target: declare the target under another name`
    return { code: 'KONOR_ENGINE_INVALID', message, details: { source: owning.name } }
  }
  const declared = view.list(documentKind('source')).map(record => contextOf(record))
  const names = [...declared.filter(({ head }) => !head.deleted), ...sources].map(({ name }) => name)
  if (new Set(names).size <= SOURCES_MAX) return undefined
  const message = `the limit of ${SOURCES_MAX} sources is reached: use one source whose path contains several folders`
  return { code: 'KONOR_ENGINE_INVALID', message, details: { bound: 'SOURCES_MAX', max: SOURCES_MAX } }
}

/** A document that was removed from its source may be deleted manually or claimed by another source. */
function checkOwned(
  view: StateView,
  by: string,
  address: string,
  isDeleted: boolean,
): InputRefusal | undefined {
  const owner = owningSource(view, address)
  if (owner === undefined || by === addressNamed('source', owner.name)) return undefined
  if (owner.gone !== undefined && (isDeleted || by.startsWith('source/'))) return undefined
  const next =
    owner.gone === undefined
      ? 'change it there'
      : 'it was removed there, so restore it in the source or delete it'
  return {
    code: 'KONOR_SOURCE_OWNS',
    message: `${address} is managed by ${owner.file} in source ${owner.name}: ${next}`,
    details: { address, source: owner.name, file: owner.file },
  }
}
