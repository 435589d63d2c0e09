import type { JobContext } from '../../../actors/job/context.ts'
import type { Address } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'

/** In ascending order. Each role includes the permissions of the previous ones. */
export const ROLES = ['viewer', 'editor', 'publisher', 'admin'] as const
export type Role = (typeof ROLES)[number]

export interface NamespaceSpec {
  /** The contact that denial messages name. */
  readonly owner?: string
  /** Whether the settings of parent Namespaces apply here. Defaults to true. */
  readonly inherit?: boolean
  readonly roles?: Readonly<Partial<Record<Role, readonly string[]>>>
  /** The schema for every ConfigSet here, or a map from relative path to schema. */
  readonly schema?: string | Readonly<Record<string, string>>
  /** Paths of the rules that deployments here and below must satisfy. Child Namespaces cannot override them. */
  readonly rules?: readonly string[]
  readonly approvals?: number
  readonly rollback?: 'instant' | 'approval'
  /** Maximum number of deployments below this path, in total (`deployments`) and per offer name. */
  readonly quota?: Readonly<Record<string, number>>
  /** Webhooks to notify about change requests. */
  readonly notify?: readonly NotifySpec[]
}

/** A webhook for change request events. */
export interface NotifySpec {
  readonly url: string
  /** The payload format. Defaults to `json`. */
  readonly as?: 'json' | 'slack' | 'teams'
  /** Defaults to all events. */
  readonly events?: readonly ('submitted' | 'approved' | 'rejected' | 'published' | 'stale')[]
}

export interface TeamSpec {
  /** Names of API keys. */
  readonly members?: readonly string[]
  /** SSO users belong to the team if their claims match one of these rules. */
  readonly claims?: readonly ClaimRule[]
}

/** Maps claim names to the value that the claim must equal or contain, such as `{ groups: devs }`. */
export type ClaimRule = Readonly<Record<string, string | number | boolean>>

export interface SchemaSpec {
  /** A JSON Schema 2020-12 for the entries of a ConfigSet. */
  readonly schema: Readonly<Record<string, unknown>>
}

/**
 * A caller's access to a deployment. `all`: the caller has a role at its path. `shared`: it is shared with one of the
 * caller's teams, which reveals its path, offer, state and outputs. That is enough to reference it.
 */
export type DeploymentVisibility = 'all' | 'shared' | 'none'

/** Decides what a caller may see. */
export interface Reader {
  /** True if nothing is hidden from the caller. */
  readonly seesAll: boolean
  /** True if strict access applies, so nothing outside the caller's Namespaces is listed. */
  readonly isStrict: boolean
  may(role: Role, path: string): boolean
  visibilityOf(deployment: string): DeploymentVisibility
  /** Uses the current `for` and `owner`, also for past versions of an offer. */
  readonly seesOffer: (name: string) => boolean
  /** Hides only another user's job that changes no group and concerns only hidden resources. */
  readonly seesJob: (job: JobContext) => boolean
  /** Whether the caller may list the resource at an address, with its name and state. */
  mayList(address: string): boolean
  /** Whether the caller may also read its free text: rejection reasons, crash output, check findings and messages. */
  mayReadText(address: string): boolean
  /** Whether no Namespace governs the resource, as with API keys and policies without an owner. */
  isClusterWide(address: string): boolean
  /** Whether a principal is the same user as the caller. */
  isSelf(principal: string): boolean
  /**
   * Returns the reader for data of an earlier journal record or job. A newer group with the same name grants no
   * access.
   */
  asOf(moment: number | Address<'job'>): Reader
  /** Whether the data names a path or address that is hidden from the caller. */
  mentionsHidden(data: CborValue | undefined): boolean
}

export interface RoleAt {
  readonly path: string
  readonly role: Role
}

/** Returns the path of the schema for a ConfigSet, from the nearest Namespace that names one for it. */
export function schemaPathFor(
  namespaces: readonly { readonly path: string; readonly spec: NamespaceSpec }[],
  path: string,
): string | undefined {
  for (const { path: at, spec } of namespaces) {
    const { schema } = spec
    if (typeof schema === 'string') return schema
    const named = schema?.[path.slice(at.length + 1)]
    if (named !== undefined) return named
  }
  return undefined
}
