import { ABSENT_AFTER_DEFAULT, settingsOf } from '../../../../../actors/group/settings.ts'
import type { DeclaredPolicyContext } from '../../../../../actors/policy/statechart.ts'
import { addressNamed } from '../../../../../actors/domain/address.ts'
import { policyAddress } from '../../../../../actors/domain/addresses.ts'
import { decodeCanonical } from '../../../../../actors/domain/canonical/decode-cbor.ts'
import { type Digest, digestOf } from '../../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { specOfLayers } from '../../../../../actors/domain/layering.ts'
import { isUser } from '../../../governance/user.ts'
import { readerOf, viewDenied } from '../../../governance/reader.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { Entries, GroupDocument, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { specOfSelector } from '../../selection.ts'
import { groupNamed } from '../../state-queries.ts'
import { withoutEmpty } from '../../../../lib/collections/without-empty.ts'

type Unversioned = 'Group' | 'Policy'

/** Returns the declared fields of a group or policy, or no fields if it does not exist. */
export function declaredSpec(view: StateView, kind: Unversioned, name: string): Entries {
  if (kind === 'Policy') return policySpec(contextAt(view, policyAddress(name)))
  // In a group's context, `nodes` is the node count.
  const { nodes: _, selector, ...group } = groupNamed(view, name) ?? {}
  return groupSpec({ ...group, ...specOfSelector(selector) })
}

/** Groups and policies have no version number, so a compare-and-swap uses this digest. */
export function specDigestOf(view: StateView, kind: Unversioned, name: string): Digest {
  return digestOf(declaredSpec(view, kind, name))
}

/** Throws unless `documents` is one group or policy whose current declaration has the digest `expected`. */
export function refuseChangedSpec(
  view: StateView,
  principal: string,
  documents: readonly ManifestDocument[],
  expected: Digest,
): void {
  const [document] = documents
  if (documents.length !== 1 || (document?.kind !== 'Group' && document?.kind !== 'Policy'))
    throw new KonorError('KONOR_ENGINE_INVALID', 'ifSpec requires exactly one manifest, a Group or a Policy')
  const address = addressNamed(document.kind.toLowerCase(), document.name)
  // Authorize first, because a match would confirm a guess about a hidden resource.
  if (isUser(principal) && !readerOf(view, principal).mayList(address)) throw viewDenied(address)
  const found = specDigestOf(view, document.kind, document.name)
  if (found === expected) return
  throw new KonorError('KONOR_ENGINE_VERSION_MOVED', `${address} was changed or deleted after you read it`, {
    details: { expected, found },
  })
}

export function groupSpec(
  group: { [Field in keyof GroupDocument]?: GroupDocument[Field] | undefined } = {},
): Entries {
  const { namespace, sets = [], layering, policy, labels, absentAfter, nodes, nodesOf } = group
  const customAbsentAfter = absentAfter === ABSENT_AFTER_DEFAULT ? undefined : absentAfter
  return sorted(
    withoutEmpty({
      namespace,
      ...specOfLayers({ sets, layering }),
      policy,
      labels,
      ...settingsOf(group),
      absentAfter: customAbsentAfter,
      nodes,
      nodesOf,
    }) as Entries,
  )
}

export function policySpec(
  policy: Partial<Pick<DeclaredPolicyContext, 'namespace' | 'uses' | 'with' | 'machine' | 'unverified'>> = {},
): Entries {
  const { namespace, uses, with: options, machine, unverified } = policy
  return sorted(
    withoutEmpty({
      namespace,
      uses: machine === undefined ? uses : undefined,
      with: options,
      machine,
      unverified,
    }) as Entries,
  )
}

/** Sorts keys canonically, as the state does. Maps in plain documents are unordered. */
export function sorted(spec: Entries): Entries {
  return decodeCanonical(encodeCanonical(spec)) as Entries
}
