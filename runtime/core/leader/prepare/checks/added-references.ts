// Returns the references that a job adds. Existing references were authorized when they were added.

import {
  addressNamed,
  configSetAddress,
  kindOf,
  pathAfterKind,
} from '../../../../../actors/domain/address.ts'
import { policyAddress, groupAddress } from '../../../../../actors/domain/addresses.ts'
import { checksNamedBy } from '../../../../../policies/kit/check-options.ts'
import { referencedPolicies } from '../../../../../policies/resolve-policy.ts'
import { isPathHidden, viewDenied } from '../../../governance/reader.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import {
  addressOfDocument,
  type ManifestDocument,
  type PolicyDocument,
} from '../../../manifest/manifest-document.ts'
import { type Reference, referencesOf } from '../../../manifest/references.ts'
import { declaredPolicy, groupNamed, declaredDocument } from '../../state-queries.ts'
import type { AddedReference } from '../../commands/declare-body.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'

export function addedReferences(view: StateView, documents: readonly ManifestDocument[]): AddedReference[] {
  return documents.flatMap(document => {
    const [before, after] = beforeAndAfter(view, document)
    const known = new Set(before.map(({ to }) => to))
    const added = new Map(after.filter(({ to }) => !known.has(to)).map(one => [one.to, one]))
    return [...added.values()].map(one => ({ from: addressOfDocument(document), ...one }))
  })
}

/** Drafts and previews declare nothing, so their authors only need to see the referenced Rules and Schemas. */
export function refuseHidden(view: StateView, principal: string, references: readonly Reference[]): void {
  const hidden = references.find(
    ({ to }) =>
      ['rule', 'schema'].includes(kindOf(to)) && isPathHidden(view, principal, `/${pathAfterKind(to)}`),
  )
  if (hidden !== undefined) throw viewDenied(hidden.to)
}

function beforeAndAfter(
  view: StateView,
  document: ManifestDocument,
): readonly [readonly Reference[], readonly Reference[]] {
  switch (document.kind) {
    case 'ConfigSet':
      return [[], []]
    case 'Group':
      return [ofGroup(groupNamed(view, document.name)), ofGroup(document)]
    case 'Policy':
      return [ofPolicy(declaredPolicy(view, document.name)), ofPolicy(document)]
    case 'Plain': {
      const { references, of: kind, name, spec } = document
      return [
        referencesOf(references, declaredDocument(view, kind, name)?.spec),
        referencesOf(references, spec),
      ]
    }
  }
}

function ofGroup(group: Pick<GroupContext, 'sets' | 'policy' | 'after'> | undefined): readonly Reference[] {
  if (group === undefined) return []
  const layers = group.sets.map<Reference>(path => ({ to: configSetAddress(path), needs: 'publisher' }))
  const upstream = (group.after?.groups ?? []).map<Reference>(name => ({
    to: groupAddress(name),
    needs: 'viewer',
  }))
  return [...layers, ...upstream, { to: policyAddress(group.policy), needs: 'viewer' }]
}

function ofPolicy(policy: Pick<PolicyDocument, 'with'> | undefined): readonly Reference[] {
  if (policy === undefined) return []
  const checks = checksNamedBy(policy.with).map(name => addressNamed('check', name))
  return [...referencedPolicies(policy.with).map(policyAddress), ...checks].map(to => ({
    to,
    needs: 'viewer',
  }))
}
