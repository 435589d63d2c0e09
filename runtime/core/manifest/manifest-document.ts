import { type Address, addressNamed, configSetAddress } from '../../../actors/vocabulary/address.ts'
import type { StateConfig } from '../../../actors/vocabulary/chart.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Scenario } from '../../../policies/vocabulary/policy-definition.ts'
import { groupAddress, policyAddress } from '../../../actors/vocabulary/addresses.ts'
import type { Aside } from './read-document.ts'
import type { ReferenceRule } from './references.ts'

/**
 * Key → value of one ConfigSet. Values are JSON; `{ $secret: "…" }` anywhere in one is an opaque reference.
 */
export type Entries = Readonly<Record<string, CborValue>>

export type Labels = Readonly<Record<string, string>>

/** Where a document begins, for messages about it. Not part of what it declares. */
export interface DocumentOrigin {
  readonly file: string
  readonly line: number
  /** Values that other readers of YAML take for something else; the first ones. */
  readonly asides?: readonly Aside[]
}

/** Declares the entries of one path, wholly: keys that it does not name are removed from the head. */
export interface ConfigSetDocument {
  readonly kind: 'ConfigSet'
  readonly path: string
  readonly labels: Labels
  readonly entries: Entries
  /** Keys that somebody wants in plain from now on, though their values were sealed; no manifest can say it. */
  readonly unseal?: readonly string[]
  readonly origin: DocumentOrigin
}

/**
 * Declares a group: its ConfigSets, of which a later one overrides an earlier, and the name of its policy.
 */
export interface GroupDocument {
  readonly kind: 'Group'
  readonly name: string
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string
  readonly labels: Labels
  readonly sets: readonly string[]
  readonly policy: string
  /** How long a node may be offline before the group does without it: a duration. */
  readonly absentAfter?: string
  /** Programs that each node should run, by the names that they register with. */
  readonly processes?: readonly string[]
  /** Takes the nodes to which tokens bound all these labels. */
  readonly nodes?: Labels
  /** The namespace whose machines those are; left out: the cluster's own. */
  readonly nodesOf?: string
  readonly origin: DocumentOrigin
}

/** Declares a named policy: a built-in one with its parameters, or a machine of the author's own. */
export interface PolicyDocument {
  readonly kind: 'Policy'
  readonly name: string
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string
  readonly labels: Labels
  /** `machine` where it brings its own. */
  readonly uses: string
  readonly with: Readonly<Record<string, CborValue>>
  readonly machine?: StateConfig
  /** Why it is to be used although it is refuted. */
  readonly unverified?: string
  /** Of its verification, and in no manifest: what was not looked at, and what is likely not meant. */
  readonly bounded?: string
  readonly remarks?: readonly string[]
  /** What its author expects of it. Central keeps none of them. */
  readonly scenarios?: readonly Scenario[]
  readonly origin: DocumentOrigin
}

/** Declares a thing that has no behaviour of its own: central keeps it, versions it and answers it. */
export interface PlainDocument {
  readonly kind: 'Plain'
  /** Its own kind, as addresses have it: `team`. */
  readonly of: string
  /** Its name, or its path. */
  readonly name: string
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string
  readonly labels: Labels
  readonly spec: Readonly<Record<string, CborValue>>
  /** Of an offer: its modules. They are part of its version, and kept as a blob. */
  readonly files?: Readonly<Record<string, Uint8Array>>
  /** Where its kind names other things. Those have to be declared as long as this is. */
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

/** One text that holds manifests: its name (a file, or `request`) is what errors point at. */
export interface ManifestSource {
  readonly file: string
  readonly text: string
  /** By the name of each offer in it: the files of its modules, from their paths beside the manifest to base64. */
  readonly offers?: Readonly<Record<string, Readonly<Record<string, string>>>>
  /** In the same way: the octal mode of each file that does not have the default mode. */
  readonly modes?: Readonly<Record<string, Readonly<Record<string, string>>>>
}

/** The address of what a document declares. */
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

export function plainOf(documents: readonly ManifestDocument[], kind: string): readonly PlainDocument[] {
  return documents.filter(
    (document): document is PlainDocument => document.kind === 'Plain' && document.of === kind,
  )
}
