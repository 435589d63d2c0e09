import type { PolicyOptions } from '../../../actors/domain/policy-options.ts'
import { type Address, addressNamed, configSetAddress } from '../../../actors/domain/address.ts'
import type { StateConfig } from '../../../actors/domain/statechart.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Scenario } from '../../../policies/vocabulary/policy-definition.ts'
import { groupAddress, policyAddress } from '../../../actors/domain/addresses.ts'
import type { YamlWarning } from './read-document.ts'
import type { ReferenceRule } from './references.ts'
import type { Layering } from '../../../actors/domain/layering.ts'
import type { GroupSettings } from '../../../actors/group/settings.ts'

/** The entries of one ConfigSet. Values are JSON, and `{ $secret: "…" }` anywhere in a value is an opaque reference. */
export type Entries = Readonly<Record<string, CborValue>>

export type Labels = Readonly<Record<string, string>>

/** Where a document starts, for error messages. Not part of the declaration. */
export interface DocumentOrigin {
  readonly file: string
  readonly line: number
  /** The first few values that other YAML parsers read differently. */
  readonly asides?: readonly YamlWarning[]
  /** The line of each invalid flag's problem, by pointer. Only the leader knows whether such a value is new. */
  readonly flagLines?: Readonly<Record<string, number>>
}

/** Declares all entries of one path. Keys that it omits are removed from the head. */
export interface ConfigSetDocument {
  readonly kind: 'ConfigSet'
  readonly path: string
  readonly labels: Labels
  readonly entries: Entries
  /** Sealed keys to store in plaintext from now on. A manifest cannot set this. */
  readonly unseal?: readonly string[]
  readonly origin: DocumentOrigin
}

/** Declares a group with its ConfigSets and policy name. Later sets override earlier ones. */
export interface GroupDocument extends GroupSettings {
  readonly kind: 'Group'
  readonly name: string
  /** The owning Namespace, from `metadata.namespace`. */
  readonly namespace?: string
  readonly labels: Labels
  /** `spec.sets`, followed by the ConfigSets of `spec.overrides`. */
  readonly sets: readonly string[]
  /** `spec.merge` and `spec.overrides`. */
  readonly layering?: Layering
  readonly policy: string
  /** Selects the nodes that have all of these token labels. */
  readonly nodes?: Labels
  /** The Namespace whose nodes are selected. Defaults to the cluster's own nodes. */
  readonly nodesOf?: string
  readonly origin: DocumentOrigin
}

/** Declares a named policy, which is either a built-in with parameters or a custom statechart. */
export interface PolicyDocument {
  readonly kind: 'Policy'
  readonly name: string
  /** The owning Namespace, from `metadata.namespace`. */
  readonly namespace?: string
  readonly labels: Labels
  /** A built-in policy's name, or `machine` for a custom statechart. */
  readonly uses: string
  readonly with: PolicyOptions
  readonly machine?: StateConfig
  /** The reason to use the policy although the model checker found a counterexample. */
  readonly unverified?: string
  /** Model checker results, never in a manifest: what it did not explore, and likely mistakes. */
  readonly bounded?: string
  /** Warnings from the policy check. */
  readonly remarks?: readonly string[]
  /** The author's test scenarios. Central does not store them. */
  readonly scenarios?: readonly Scenario[]
  readonly origin: DocumentOrigin
}

/** Declares a resource with no behavior of its own. Central stores, versions and serves it. */
export interface PlainDocument {
  readonly kind: 'Plain'
  /** The kind as it appears in addresses, such as `team`. */
  readonly of: string
  /** The name or path. */
  readonly name: string
  /** The owning Namespace, from `metadata.namespace`. */
  readonly namespace?: string
  readonly labels: Labels
  readonly spec: Readonly<Record<string, CborValue>>
  /** An offer's module files. They are part of its version and are stored as a blob. */
  readonly files?: Readonly<Record<string, Uint8Array>>
  /** Where this kind references other resources, which must exist as long as this document does. */
  readonly references: readonly ReferenceRule[]
  readonly origin: DocumentOrigin
  /** Checks that have not run yet. `refuseFailedChecks` runs them. */
  readonly deferred?: readonly DeferredCheck[]
}

export interface DeferredCheck {
  readonly kind: 'rule' | 'schema'
  readonly input: object
  /** JSON pointers with their lines. A problem gets the line of the last pointer that contains it. */
  readonly lines: readonly (readonly [pointer: string, line: number])[]
}

export type ManifestDocument = ConfigSetDocument | GroupDocument | PolicyDocument | PlainDocument

/** A text that contains manifests. Errors refer to `file`, which is a file name or `request`. */
export interface ManifestSource {
  readonly file: string
  readonly text: string
  /** Central accepted this text earlier, so it keeps its meaning even with a misleading no-break space. */
  readonly wasAccepted?: boolean
  /** The module files of each offer, by offer name. Maps paths relative to the manifest to base64 content. */
  readonly offers?: Readonly<Record<string, Readonly<Record<string, string>>>>
  /** The octal mode of each file with a non-default mode, keyed like `offers`. */
  readonly modes?: Readonly<Record<string, Readonly<Record<string, string>>>>
}

export function addressOfDocument(document: ManifestDocument): Address {
  switch (document.kind) {
    case 'ConfigSet':
      return configSetAddress(document.path)
    case 'Group':
      return groupAddress(document.name)
    case 'Policy':
      return policyAddress(document.name)
    case 'Plain':
      return addressNamed(document.of, document.name)
  }
}

export function plainDocumentsOfKind(
  documents: readonly ManifestDocument[],
  kind: string,
): readonly PlainDocument[] {
  return documents.filter(
    (document): document is PlainDocument => document.kind === 'Plain' && document.of === kind,
  )
}
