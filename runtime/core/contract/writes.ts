import type { NodeLabels } from '../../../actors/vocabulary/node-labels.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Vouched } from '../identity/identity-provider.ts'
import type { Entries, ManifestSource } from '../manifest/manifest-document.ts'
import type { NewApiKey, SealKeyView, SealRenewalView, SealView } from './access-views.ts'
import type { Admitted, Caller } from './caller.ts'
import type { DeploymentAction } from './deployment-views.ts'
import type { ValidationView } from './platform-views.ts'
import type { DiffView, PlanView } from './reads.ts'
import type { RequestView } from './request-views.ts'
import type { PoliciesVerdict } from './verdict-views.ts'
import type { JobView, NodeView } from './views.ts'
import type { UpgradeAction, UpgradeWish } from './upgrade-views.ts'
import type { OrderFlags } from '../../../actors/vocabulary/engine-plan.ts'

/** Manifests and entries. */
export interface DeclarationWrites {
  apply(sources: readonly ManifestSource[], options: ApplyOptions, caller: Caller): Promise<JobView>
  /** Plays the policies of manifests through; nothing is declared. */
  checkPolicies(sources: readonly ManifestSource[], caller: Caller): Promise<PoliciesVerdict>
  /** What `apply` would do now. Refuses with whatever would refuse that; nothing is written. */
  dryRun(sources: readonly ManifestSource[], options: ApplyOptions, caller: Caller): Promise<DryRunView>
  /** As `dryRun`, also for callers that may only read: they hear what it would do for others. */
  preview(sources: readonly ManifestSource[], caller: Caller): Promise<DryRunView>
  changeEntries(change: EntryChange, caller: Caller): Promise<JobView>
  /**
   * Deletes a declared thing by its kind (`group`) and its name or path. A ConfigSet that a group lists, a group that
   * has nodes, and a Namespace without which every key could change what is below it are refused
   * (`KONOR_ENGINE_IN_USE`), unless `force`.
   */
  remove(
    kind: string,
    name: string,
    ifMatchVersion: number | undefined,
    caller: Caller,
    options?: { readonly force?: boolean },
  ): Promise<JobView>
}

/** Steering of what is under way. */
export interface RolloutWrites {
  /**
   * With `seen` it is refused (`KONOR_ENGINE_VERSION_MOVED`) when the group has come to another revision since. With
   * `wave` it is refused (`KONOR_ENGINE_NOT_POSSIBLE`) when the rollout is at another wave.
   */
  rollout(
    group: string,
    action: RolloutAction,
    caller: Caller,
    seen?: number,
    wave?: number,
  ): Promise<JobView>
  /** Declares the versions that a group runs as the heads of its held paths. `seen` is as in `rollout`. */
  keepRunning(group: string, caller: Caller, seen?: number): Promise<JobView>
  /** The revision whose content an undo brings back now; null where there is none. */
  undoTarget(group: string): Promise<number | null>
  rollback(group: string, toRevision: number | undefined, caller: Caller, seen?: number): Promise<JobView>
  cancelJob(id: string, mode: 'stop-after-current' | 'abort-and-observe', caller: Caller): Promise<JobView>
  retryJob(id: string, caller: Caller): Promise<JobView>
}

/** Deployments are ordered by `apply`, and taken away by `remove`. */
export interface DeploymentWrites {
  /** With `seen`, the digest of a plan or its beginning, a promotion of another plan is refused. */
  steerDeployment(path: string, action: DeploymentAction, caller: Caller, seen?: string): Promise<JobView>
  /** Ends a deployment without its engine: what it made may live on. For publishers. */
  forgetDeployment(path: string, ifMatchVersion: number | undefined, caller: Caller): Promise<JobView>
  /** Returns the engine's state file, with its secrets. For publishers; audited. */
  pullState(path: string, caller: Caller): Promise<Uint8Array>
  /** Replaces the engine's state, and changes no resource. For publishers; approvals apply. */
  pushState(path: string, state: Uint8Array, caller: Caller): Promise<JobView>
  /** All that would refuse these Deployments, for the caller or for a member of `team`. No engine is asked. */
  validateOrders(sources: readonly ManifestSource[], caller: Caller, team?: string): Promise<ValidationView>
}

export interface UpgradeWrites {
  steerUpgrade(offer: string, action: UpgradeAction, caller: Caller, wish?: UpgradeWish): Promise<void>
}

/** Changes that wait for approvals. */
/** The writes that modules implement. */
export interface ModuleWrites extends DeploymentWrites, UpgradeWrites {}

export interface RequestWrites {
  createRequest(content: RequestContent & { readonly title?: string }, caller: Caller): Promise<RequestView>
  /** Takes back every approval. */
  editRequest(
    id: string,
    content: RequestContent & { readonly title?: string },
    caller: Caller,
  ): Promise<RequestView>
  /** `digest`: the plan that was looked at, for an approval; of another one it is refused. */
  stepRequest(
    id: string,
    step: RequestStep,
    said: { readonly reason?: string; readonly digest?: Digest },
    caller: Caller,
  ): Promise<RequestView>
  /** With `breakGlass`, the reason why, an admin does it without approvals. */
  publishRequest(
    id: string,
    said: { readonly reason?: string; readonly breakGlass?: string },
    caller: Caller,
  ): Promise<RequestView>
  /** What publishing it now would change. */
  requestDiff(id: string): Promise<DiffView>
}

/** Sealed values and their keys. */
export interface SealWrites {
  /** Entries of a path, as reads give them, with the values behind the sealed ones. The audit says who saw which. */
  reveal(path: string, entries: Entries, caller: Caller): Promise<Entries>
  sealStatus(): Promise<SealView>
  /** New values are sealed with it. `KONOR_SEAL_RING_FIXED` where the ring is no file. */
  addSealKey(caller: Caller): Promise<SealKeyView>
  /** `KONOR_SEAL_KEY_IN_USE` while anything needs it. */
  removeSealKey(id: string, caller: Caller): Promise<void>
  /** Seals with the newest key what older ones sealed, and what is in plain from before it was sealed. */
  renewSeals(caller: Caller): Promise<SealRenewalView>
}

/** Tokens of nodes, API keys and people. */
export interface AccessWrites {
  /** A token adds a group, binds labels, or does both. */
  createToken(
    group: string | undefined,
    request: {
      readonly uses?: number
      readonly expiresInMs?: number
      readonly ephemeral?: boolean
      readonly binds?: NodeLabels
    },
    caller: Caller,
  ): Promise<{
    readonly id: string
    readonly token: string
    /** Where agents look for central, as the token has it. */
    readonly address?: string
    readonly uses: number
    readonly expiresAt: string
  }>
  revokeToken(id: string, caller: Caller): Promise<void>
  /** The key is in this answer only; repeated with the same idempotency key, the same one. */
  createApiKey(
    request: {
      readonly name: string
      readonly readOnly?: boolean
      readonly teams?: readonly string[]
      /** Whose key it is: with another key or a token they count as the same person. */
      readonly person?: string
      readonly expiresInMs?: number
    },
    caller: Caller,
  ): Promise<NewApiKey>
  /** Of `person/NAME` it locks somebody out: their browsers, tokens and keys, until `allowPerson`. */
  revokeApiKey(id: string, caller: Caller): Promise<void>
  /** Lets somebody in again who was locked out; their browsers have to sign in anew. */
  allowPerson(name: string, caller: Caller): Promise<void>
  /** Replaces the first key of the cluster, with which it is asked for: from then on that one opens nothing. */
  rotateFirstKey(caller: Caller): Promise<NewApiKey>
  /**
   * As `authenticate`, of somebody whom the identity provider vouches for: undefined when no team takes them in. What
   * is new of them is recorded first.
   */
  meet(vouched: Vouched): Promise<Admitted | undefined>
}

/** What only the leader answers: writes, which resolve when they are durable, and plans of the newest state. */
export interface ControlWrites
  extends DeclarationWrites, ModuleWrites, RolloutWrites, RequestWrites, SealWrites, AccessWrites {
  /** Submits the command behind a kind's action. See `KindAction`. */
  runAction(command: string, name: string, caller: Caller): Promise<void>
  drainNode(name: string, caller: Caller): Promise<NodeView>
  undrainNode(name: string, caller: Caller): Promise<NodeView>
  /** Rollouts stop waiting for an absent process on this node, until the process runs there again. */
  forgetProcess(
    name: string,
    target: { readonly process: string; readonly group?: string },
    caller: Caller,
  ): Promise<NodeView>
  removeNode(name: string, caller: Caller): Promise<void>
  freeze(caller: Caller): Promise<void>
  thaw(caller: Caller): Promise<void>
  /** Has agents told where central is about to move; no address takes that back. */
  announce(addresses: readonly string[], caller: Caller): Promise<AnnouncedView>
  /** Appends a fenced barrier record and resolves with its index: a read after it is linearizable. */
  barrier(): Promise<string>
}

export interface OrderOptions extends OrderFlags {
  /** The engine state that a new deployment starts from. */
  readonly state?: Uint8Array
}

export interface ApplyOptions {
  /** For manifests that hold one Deployment. */
  readonly order?: OrderOptions
  /** Refuse (`KONOR_ENGINE_PLAN_MOVED`) unless the compiled plan has this digest. */
  readonly planDigest?: Digest
  /** What happens to the sibling groups when one fails. */
  readonly onFailure?: 'keep' | 'rollback-all'
  /** Take back what is being rolled out to its groups, instead of waiting until that has ended. */
  readonly supersede?: boolean
}

export interface EntryChange {
  readonly path: string
  /** Key → new value. */
  readonly set: Readonly<Record<string, CborValue>>
  readonly remove: readonly string[]
  /** Keys to seal, set here or there already: they stay sealed from then on. */
  readonly seal?: readonly string[]
  /** Keys of `set` to have in plain, though they were sealed. */
  readonly unseal?: readonly string[]
  /** The version that the change starts from, where groups run different ones; otherwise what runs. */
  readonly from?: number
  /** As in `ApplyOptions`. */
  readonly supersede?: boolean
  /**
   * What was published before comes back: the version `from`, or else the one before. Publishers may do that without
   * approvals, unless their namespace says no.
   */
  readonly isRollback?: true
  /** Compare-and-set: the version that the key, or without `key` the path, must have (0: must not exist). */
  readonly ifMatch?: { readonly version: number; readonly key?: string }
}

export interface DryRunView {
  readonly plan: PlanView
  readonly diff: DiffView
}

/** What a request asks for: keys of paths, and manifests. */
export interface RequestContent {
  readonly changes: readonly Pick<EntryChange, 'path' | 'set' | 'remove' | 'from' | 'seal' | 'unseal'>[]
  readonly sources: readonly ManifestSource[]
}

/** What becomes of a request without a job. */
export type RequestStep = 'submit' | 'approve' | 'reject' | 'withdraw'

export type RolloutAction = 'pause' | 'resume' | 'promote' | 'abort' | 'retry'

export interface AnnouncedView {
  readonly addresses: readonly string[]
  /** How many nodes have a link now, and so are told within seconds. */
  readonly linked: number
  /** The others, by name: they are told when they link, if central is still here then. */
  readonly unlinked: readonly string[]
}
