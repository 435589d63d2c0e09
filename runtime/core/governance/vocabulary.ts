import type { JobContext } from '../../../actors/job/context.ts'
import type { Address } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'

/** The lowest first: each may do all that the ones before it may. */
export const ROLES = ['viewer', 'editor', 'publisher', 'admin'] as const
export type Role = (typeof ROLES)[number]

export interface NamespaceSpec {
  /** Whom to ask: refusals name them. */
  readonly owner?: string
  /** Whether what the namespaces above it say holds here, too; unless it says no, it does. */
  readonly inherit?: boolean
  readonly roles?: Readonly<Partial<Record<Role, readonly string[]>>>
  /** The schema of every ConfigSet here, or of each by its path from here. */
  readonly schema?: string | Readonly<Record<string, string>>
  /** Paths of the rules that deployments have to keep here and below, whatever a namespace below says. */
  readonly rules?: readonly string[]
  readonly approvals?: number
  readonly rollback?: 'instant' | 'approval'
  /** How many deployments may be below it: of all offers (`deployments`), and of each by its name. */
  readonly quota?: Readonly<Record<string, number>>
  /** Webhooks that are told of requests. */
  readonly notify?: readonly NotifySpec[]
}

/** A webhook that hears of requests. */
export interface NotifySpec {
  readonly url: string
  /** The form of what it is told; `json`, unless it says otherwise. */
  readonly as?: 'json' | 'slack' | 'teams'
  /** Left out: all. */
  readonly events?: readonly ('submitted' | 'approved' | 'rejected' | 'published')[]
}

export interface TeamSpec {
  /** Names of API keys. */
  readonly members?: readonly string[]
  /** People who sign in through the identity provider belong to the team when their claims fit one of these. */
  readonly claims?: readonly ClaimRule[]
}

/** Claims by their names, each with the value that a token must have there, or in a list there: `{ groups: devs }`. */
export type ClaimRule = Readonly<Record<string, string | number | boolean>>

export interface SchemaSpec {
  /** A JSON Schema 2020-12 of the entries of a ConfigSet. */
  readonly schema: Readonly<Record<string, unknown>>
}

/**
 * How much of a deployment somebody sees. `all`: they have a role at its path. `shared`: it is shared with one of their
 * teams, so they see its path, offer, state and outputs, which is enough to refer to it.
 */
export type Sight = 'all' | 'shared' | 'none'

/** What somebody may look at. */
export interface Reader {
  /** Nothing is kept from them. */
  readonly seesAll: boolean
  /** Strict access applies to them: nothing outside their Namespaces is listed. */
  readonly isStrict: boolean
  may(role: Role, path: string): boolean
  sightOf(deployment: string): Sight
  /** By `for` and `owner` as they are now, also for what an offer was. */
  readonly seesOffer: (name: string) => boolean
  /** Any job but one of somebody else that moves no group, and is only about what is kept from them. */
  readonly seesJob: (job: JobContext) => boolean
  /** Whether the resource at an address is listed for them, with its name and state. */
  sees(address: string): boolean
  /** Whether they may also read its free text: rejection reasons, crash output, check findings and messages. */
  reads(address: string): boolean
  /** Whether no Namespace governs the resource, as with API keys and policies without an owner. */
  isClusterWide(address: string): boolean
  /** Whether a principal is the same person. */
  isSelf(principal: string): boolean
  /** The reader for data of an earlier journal record or job. A newer group of the same name gives no access. */
  asOf(moment: number | Address<'job'>): Reader
  /** Whether data names what is kept from them: a path, or an address. */
  isKept(data: CborValue | undefined): boolean
}

export interface RoleAt {
  readonly path: string
  readonly role: Role
}
