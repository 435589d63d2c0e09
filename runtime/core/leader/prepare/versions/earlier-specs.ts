// Groups and policies have no versions, so a job records the selectors and policies that it overwrites for its undo.

import type { JobContext, JobInput } from '../../../../../actors/job/context.ts'
import type { CborValue } from '../../../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../../../actors/domain/canonical/decode-cbor.ts'
import { digestOf, digestOfBytes } from '../../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../../actors/domain/canonical/encode-canonical.ts'
import { isSameSelector, type NodeLabels } from '../../../../../actors/domain/node-labels.ts'
import { builtInPolicies } from '../../../../../policies/built-in.ts'
import type { Blob } from '../../../../journal/journal.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { ManifestDocument, PolicyDocument } from '../../../manifest/manifest-document.ts'
import type { PolicyChange } from '../../commands/declare-body.ts'
import { policySpec } from './declared-spec.ts'
import type { Preparation } from '../../preparation.ts'
import { selectorOf } from '../../selection.ts'
import { declaredPolicy, groupNamed, usersOfPolicies } from '../../state-queries.ts'

type Definition = Pick<PolicyChange, 'uses' | 'with' | 'machine' | 'unverified' | 'bounded'>

/** One overwritten part. `of` is the list of `ChangedSpecs` that has its name. */
export type EarlierSpec = { readonly name: string } & (
  | { readonly of: 'selectors'; readonly selector: NodeLabels | null }
  | { readonly of: 'choices'; readonly policy: string }
  | { readonly of: 'policies'; readonly definition: Definition }
)

/** Returns the `specs` field of the job that declares these documents, and its blob. */
export function recordEarlierSpecs(
  view: StateView,
  documents: readonly ManifestDocument[],
): { readonly field: Pick<JobInput, 'specs'>; readonly blobs: readonly Blob[] } {
  const earlier = documents.flatMap(document => overwrittenBy(view, document))
  if (earlier.length === 0) return { field: {}, blobs: [] }
  const bytes = encodeCanonical(earlier as unknown as CborValue)
  const digest = digestOfBytes(bytes)
  const namesOf = (list: EarlierSpec['of']) => earlier.filter(({ of }) => of === list).map(({ name }) => name)
  const specs = {
    selectors: namesOf('selectors'),
    choices: namesOf('choices'),
    policies: namesOf('policies'),
    before: digest,
  }
  return { field: { specs }, blobs: [{ digest, bytes }] }
}

export function earlierSpecsOf({ blob }: Preparation, { specs }: JobContext): readonly EarlierSpec[] {
  return specs === undefined ? [] : (decodeCanonical(blob(specs.before)) as unknown as EarlierSpec[])
}

/** Returns the current value of each part that a document changes. */
export function overwrittenBy(view: StateView, document: ManifestDocument): readonly EarlierSpec[] {
  if (document.kind === 'Policy') return overwrittenPolicy(view, document)
  if (document.kind !== 'Group') return []
  const group = groupNamed(view, document.name)
  if (group === undefined) return []
  const { name, selector, policy } = group
  return [
    ...(isSameSelector(selector, selectorOf(document))
      ? []
      : [{ of: 'selectors', name, selector: selector ?? null } as const]),
    ...(policy === document.policy ? [] : [{ of: 'choices', name, policy } as const]),
  ]
}

/** A new Policy with the name of a built-in one overwrites its defaults, if a group uses them. */
function overwrittenPolicy(view: StateView, document: PolicyDocument): readonly EarlierSpec[] {
  const { name } = document
  const before = declaredPolicy(view, name)
  const isBuiltInUsed = builtInPolicies.has(name) && usersOfPolicies(view, [name]).groups.length > 0
  if (before === undefined && !isBuiltInUsed) return []
  const { uses = name, with: options = {}, machine, unverified, bounded } = before ?? {}
  const definition = {
    uses,
    with: options,
    ...(machine && { machine }),
    ...(unverified !== undefined && { unverified }),
    ...(bounded !== undefined && { bounded }),
  }
  const isSame =
    digestOf(policySpec(definition)) === digestOf(policySpec({ ...document, namespace: undefined }))
  return isSame ? [] : [{ of: 'policies', name, definition }]
}
