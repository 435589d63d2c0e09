import type { Address } from '../../../actors/domain/address.ts'
import type { NodeLabels } from '../../../actors/domain/node-labels.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import type { VerifiedUser } from '../identity/identity-provider.ts'
import type { Entries, ManifestSource } from '../manifest/manifest-document.ts'
import type { NewApiKey, SealKeyView, SealRenewalView, SealView } from './access-views.ts'
import type { AuthenticatedCaller, Caller } from './caller.ts'
import type { DeploymentAction } from './deployment-states.ts'
import type { UpgradeAction, UpgradeOptions } from './upgrade-states.ts'
import type { AnnouncedView } from './fleet-views.ts'
import type { ValidationView } from './platform-views.ts'
import type { RequestView } from './request-views.ts'
import type { PoliciesVerdict } from './verdict-views.ts'
import type { DiffView, DryRunView, JobView, NewToken, NodeView } from './views.ts'
import type { OperationFlags } from '../../../actors/domain/engine-plan.ts'
import type { ComparedKey, PromotionView, EvidenceView } from './promotion-views.ts'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RollbackPreview } from './diff-views.ts'

export interface ManifestPreview extends DryRunView {
  /** The error that `apply --request` would get, if the files need a change request that cannot be submitted. */
  readonly obstacle?: KonorError
}

export interface DeclarationWrites {
  apply(sources: readonly ManifestSource[], options: ApplyOptions, caller: Caller): Promise<JobView>
  /** Model-checks the policies in the manifests without declaring anything. */
  checkPolicies(sources: readonly ManifestSource[], caller: Caller): Promise<PoliciesVerdict>
  /** Returns what `apply` would do now, or throws the same errors. Writes nothing. */
  dryRun(sources: readonly ManifestSource[], options: ApplyOptions, caller: Caller): Promise<DryRunView>
  /** Like `dryRun`, but also allows read-only callers, who see what it would do for others. */
  preview(
    sources: readonly ManifestSource[],
    caller: Caller,
    options?: Pick<ApplyOptions, 'prune' | 'request' | keyof Confirmations> & MergeOptions,
  ): Promise<ManifestPreview>
  changeEntries(change: EntryChange, caller: Caller): Promise<JobView>
  /** Returns what `changeEntries` would change now, or throws the same errors. Writes nothing. */
  previewEntries(change: EntryChange, caller: Caller): Promise<DiffView>
  /** Sets keys of several distinct paths in one job. */
  importEntries(changes: readonly ImportedEntries[], caller: Caller, options?: JumpOptions): Promise<JobView>
  /**
   * Deletes a resource by its kind (`group`) and its name or path. Without `force`, throws `KONOR_ENGINE_IN_USE` for a
   * ConfigSet that a group lists, a group that has nodes, or the only Namespace that protects a path.
   */
  remove(
    kind: string,
    name: string,
    ifMatchVersion: number | undefined,
    caller: Caller,
    options?: { readonly force?: boolean; readonly urgent?: boolean },
  ): Promise<JobView>
}

/** Compares environments and promotes values. Only the leader has the keys that open sealed values. */
export interface PromotionWrites {
  /** Compares values that the caller has already read. */
  compare(sides: readonly ComparedSide[]): Promise<readonly ComparedKey[]>
  /** Returns what `promote` would do now, or throws the same errors. Writes nothing. */
  previewPromotion(promotion: Promotion, caller: Caller): Promise<PromotionView>
  /** Creates a job, or a draft change request if the target requires approvals. */
  promote(
    promotion: Promotion,
    caller: Caller,
  ): Promise<{ readonly job: JobView } | { readonly request: RequestView }>
}

export interface ComparedSide {
  readonly entries: Entries
  /** The path of all values, or of each key's value. */
  readonly from: string | Readonly<Record<string, string>>
  /** The layers of a group with `merge: deep`. */
  readonly mergedFrom?: readonly string[] | undefined
}

/** Selects every key of `from` unless it has `keys` or `job`. */
export interface Promotion extends JumpOptions {
  readonly from: string
  readonly to: string
  readonly keys?: readonly string[]
  readonly job?: string
  /** As `from` in `EntryChange`, for the target. */
  readonly base?: number
  /** Throws `KONOR_ENGINE_PLAN_MOVED` unless the promotion still has the digest of its preview. */
  readonly digest?: Digest
}

/** Controls rollouts and jobs in progress. */
export interface RolloutWrites {
  /**
   * With `seen`, throws `KONOR_ENGINE_VERSION_MOVED` if the group is now at another revision. With `wave`, throws
   * `KONOR_ENGINE_NOT_POSSIBLE` if the rollout is at another wave.
   */
  rollout(
    group: string,
    action: RolloutAction,
    caller: Caller,
    seen?: number,
    wave?: number,
  ): Promise<JobView>
  /** Retries a group's held paths without judging their requests. If none is held, accepts the flagged failures. */
  retryIgnoringRequests(group: string, caller: Caller): Promise<JobView>
  /**
   * Starts the change that waits for a group's upstream groups. With `isRetry`, rolls out the group's held paths
   * instead, whatever the upstream groups run.
   */
  skipWait(group: string, caller: Caller, isRetry: boolean): Promise<JobView>
  /** Declares the versions that a group runs as the heads of its held paths. `seen` is as in `rollout`. */
  keepRunning(group: string, caller: Caller, seen?: number): Promise<JobView>
  /** Previews a rollback to `chosen`, or to the default revision. */
  undoTarget(group: string, principal: string, chosen?: number): Promise<RollbackPreview>
  rollback(group: string, toRevision: number | undefined, caller: Caller, seen?: number): Promise<JobView>
  cancelJob(id: string, mode: 'stop-after-current' | 'abort-and-observe', caller: Caller): Promise<JobView>
  retryJob(id: string, caller: Caller): Promise<JobView>
  /**
   * Restores the keys and layers that a job changed, at once. A repeat returns the earlier undo. Throws
   * `KONOR_ENGINE_UNDO_CONFLICT` if a later job changed one of them.
   */
  undoJob(id: string, caller: Caller): Promise<JobView>
  /** Returns what `undoJob` would change now, or throws the same errors. Writes nothing. */
  previewUndo(id: string, caller: Caller): Promise<DiffView>
}

/** `apply` creates and updates deployments, and `remove` deletes them. */
export interface DeploymentWrites {
  /** `seen` is a plan digest or its prefix. A promotion is rejected if the plan differs. */
  controlDeployment(path: string, action: DeploymentAction, caller: Caller, seen?: string): Promise<JobView>
  /** Removes a deployment without running its engine, so its resources may remain. Requires the publisher role. */
  forgetDeployment(path: string, ifMatchVersion: number | undefined, caller: Caller): Promise<JobView>
  /** Returns the engine's state file, including secrets. Requires the publisher role and is audited. */
  pullState(path: string, caller: Caller): Promise<Uint8Array>
  /** Replaces the engine's state without changing any resource. Requires the publisher role, and approvals apply. */
  pushState(path: string, state: Uint8Array, caller: Caller): Promise<JobView>
  /** Returns every violation in these Deployments, for the caller or a member of `team`. Runs no engine. */
  validateOrders(sources: readonly ManifestSource[], caller: Caller, team?: string): Promise<ValidationView>
}

export interface UpgradeWrites {
  controlUpgrade(
    offer: string,
    action: UpgradeAction,
    caller: Caller,
    options?: UpgradeOptions,
  ): Promise<void>
}

/** Change requests. */
/** The writes that modules implement. */
export interface ModuleWrites extends DeploymentWrites, UpgradeWrites {}

export interface RequestWrites {
  /** A pipeline's apply. It submits a request if the manifests need approval, and withdraws its earlier requests. */
  applyOrRequest(
    sources: readonly ManifestSource[],
    options: ApplyOptions,
    caller: Caller,
  ): Promise<{ readonly job: JobView } | { readonly request: RequestView }>
  createRequest(
    content: RequestContent & DraftOptions & Pick<ApplyOptions, 'ifSpec'> & { readonly isEmergency?: true },
    caller: Caller,
  ): Promise<RequestView>
  /** Returns the diff that a new request would have. Requires the same role as creating it. */
  previewRequest(content: RequestContent, caller: Caller): Promise<DiffView>
  /** Clears all approvals. Fails if the request no longer has this `review`. */
  editRequest(
    id: string,
    content: RequestContent & DraftOptions & { readonly review?: Digest | undefined },
    caller: Caller,
  ): Promise<RequestView>
  /** Fails if the request no longer has this `review`. An approval also fails if its plan is not `digest`. */
  stepRequest(
    id: string,
    step: RequestStep,
    options: { readonly reason?: string; readonly digest?: Digest; readonly review?: Digest },
    caller: Caller,
  ): Promise<RequestView>
  /** With a `breakGlass` reason, an admin publishes without approvals. */
  publishRequest(
    id: string,
    options: {
      readonly reason?: string
      readonly breakGlass?: string
      readonly review?: Digest
      readonly urgent?: boolean
      readonly force?: boolean
    },
    caller: Caller,
  ): Promise<RequestView>
  /** Returns what publishing it now would change. */
  requestDiff(id: string, principal: string, review?: Digest): Promise<DiffView>
}

/** Sealed values and their keys. */
export interface SealWrites {
  /**
   * Decrypts the sealed values in entries that were read from a path. The audit log records the caller and the keys.
   */
  reveal(path: string, entries: Entries, caller: Caller): Promise<Entries>
  /** Encrypts entries for a path and stores nothing. Under one key, the same value always has the same ciphertext. */
  sealValues(path: string, entries: Entries): Promise<Entries>
  sealStatus(): Promise<SealView>
  /** Adds the key that seals new values. Throws `KONOR_SEAL_RING_FIXED` if the key ring is not a file. */
  addSealKey(caller: Caller): Promise<SealKeyView>
  /** Throws `KONOR_SEAL_KEY_IN_USE` while any value needs the key. */
  removeSealKey(id: string, caller: Caller): Promise<void>
  /** Reseals values under older keys with the newest key, and seals plaintext values that predate sealing. */
  renewSeals(caller: Caller): Promise<SealRenewalView>
}

/** Join tokens, API keys and users. */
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
  ): Promise<NewToken>
  revokeToken(id: string, caller: Caller): Promise<void>
  /** Only this response contains the key. A retry with the same idempotency key returns the same key. */
  createApiKey(
    request: {
      readonly name: string
      readonly readOnly?: boolean
      readonly operator?: boolean
      readonly teams?: readonly string[]
      /** The owning user. All of a user's keys and tokens count as one identity. */
      readonly person?: string
      readonly expiresInMs?: number
    },
    caller: Caller,
  ): Promise<NewApiKey>
  /** For `person/NAME`, locks out the user's browser sessions, tokens and keys until `allowUser`. */
  revokeApiKey(id: string, caller: Caller, options?: { readonly keepTokens?: boolean }): Promise<void>
  /** Lifts a lockout. The user's browsers must sign in again. */
  allowUser(name: string, caller: Caller): Promise<void>
  /** Replaces the root key, which must be the caller. The old key stops working. */
  rotateRootKey(caller: Caller): Promise<NewApiKey>
  /**
   * Like `authenticate`, for an SSO user. Records any new information first. Returns undefined if the user is in no
   * team.
   */
  authenticateUser(vouched: VerifiedUser): Promise<AuthenticatedCaller | undefined>
}

/**
 * The operations that only the leader serves: writes, which resolve once durable, and plans against the newest state.
 */
export interface ControlWrites
  extends
    DeclarationWrites,
    ModuleWrites,
    PromotionWrites,
    RolloutWrites,
    RequestWrites,
    SealWrites,
    AccessWrites {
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
  /** Ends the alerts about the pods and containers of a group that have ended without a replacement. */
  forgetLostNodes(group: string, caller: Caller): Promise<void>
  removeNode(name: string, caller: Caller): Promise<void>
  freeze(caller: Caller): Promise<void>
  thaw(caller: Caller): Promise<void>
  /** Notifies agents of the addresses that central is about to move to. An empty list cancels the announcement. */
  announce(addresses: readonly string[], caller: Caller): Promise<AnnouncedView>
  /** Appends a fenced barrier record and resolves with its index. A subsequent read is linearizable. */
  barrier(): Promise<string>
}

export interface OrderOptions extends OperationFlags {
  /** The engine state that a new deployment starts from. */
  readonly state?: Uint8Array
  /** Makes the outputs an urgent change. Requires the caller's message. */
  readonly urgent?: true
}

export interface ApplyOptions extends MergeOptions, Confirmations {
  /** For manifests that hold one Deployment. */
  readonly order?: OrderOptions
  /** Throws `KONOR_ENGINE_PLAN_MOVED` unless the compiled plan has this digest. */
  readonly planDigest?: Digest
  /** For one Group or Policy. Throws `KONOR_ENGINE_VERSION_MOVED` unless it still has this `specDigest`. */
  readonly ifSpec?: Digest
  /** What happens to the job's other groups when one fails. */
  readonly onFailure?: 'keep' | 'rollback-all'
  /** Rolls back the rollouts in progress in the job's groups instead of waiting for them. */
  readonly supersede?: boolean
  /** Passes order, soak, windows and waves. Needs a message, and the right to control each group. */
  readonly urgent?: boolean
  /** The change's failed requests are intended. Needs the right to control each group. */
  readonly ignoreRequests?: boolean
  readonly prune?: PruneOptions
  /** Makes a dry run preview `applyOrRequest`. */
  readonly request?: boolean
}

export interface JumpOptions {
  /**
   * The keys that may become empty, stop parsing or exceed their `x-confman-max-change`. A path stands for the number
   * of its ConfigSet's keys.
   */
  readonly allowJump?: readonly string[] | undefined
}

/** What the caller confirms, although it looks like an accident. A request stores it. */
export interface Confirmations extends JumpOptions {
  /** A selector may remove nodes that run processes, and an urgent change may look misspelled. */
  readonly force?: boolean | undefined
}

/** How manifests merge with what happened since they were last submitted. The other options need `keepEdits`. */
export interface MergeOptions {
  /** Keeps each edited key that a manifest has not changed since it was last submitted. */
  readonly keepEdits?: boolean
  /** The caller did not ask for `keepEdits`, so an urgent apply is never the pipeline's own. */
  readonly keepsByDefault?: boolean
  /** Does not offer a rejected value again, unless the manifests correct its job. */
  readonly skipRejected?: boolean
  /** The ID, or the end of the ID, of a job whose undone or stopped values the manifests deliver again. */
  readonly redeliver?: string
}

/** Deletes the ConfigSets at or below `prefix` that the manifests do not declare. */
export interface PruneOptions {
  readonly prefix: string
  /** Confirms the deletion of more than half of them. */
  readonly isForced: boolean
}

export type ImportedEntries = Pick<EntryChange, 'path' | 'set' | 'seal' | 'sealNew'>

export interface EntryChange extends Confirmations {
  readonly path: string
  readonly set: Readonly<Record<string, CborValue>>
  readonly remove: readonly string[]
  /** New or existing keys to seal. They stay sealed afterwards. */
  readonly seal?: readonly string[]
  /** Keys in `set` to seal if they are new, unless `kube-sync` delivers the path. */
  readonly sealNew?: readonly string[] | undefined
  /** Sealed keys in `set` to store in plaintext. */
  readonly unseal?: readonly string[]
  /** The base version, if groups run different ones. Defaults to the running version. */
  readonly from?: number
  /** As in `ApplyOptions`. */
  readonly supersede?: boolean
  readonly urgent?: boolean
  readonly ignoreRequests?: boolean
  /**
   * Restores version `from`, or else the previous version. Publishers need no approvals for this unless the Namespace
   * requires them.
   */
  readonly isRollback?: true
  /** Compare-and-swap on the version of `key`, or of the path if `key` is omitted. 0 means that it must not exist. */
  readonly ifMatch?: { readonly version: number; readonly key?: string }
}

/** The content of a change request: entry changes and manifests. */
export interface RequestContent extends MergeOptions, Confirmations {
  readonly changes: readonly Pick<
    EntryChange,
    'path' | 'set' | 'remove' | 'from' | 'seal' | 'sealNew' | 'unseal'
  >[]
  readonly sources: readonly ManifestSource[]
  /** Set by a promotion, for its only change. No route accepts it, so an edit removes it. */
  readonly evidence?: EvidenceView
  /** Set by `apply --request`. Such a request cannot be edited. */
  readonly pipeline?: {
    /** Becomes the message of the job. */
    readonly message: string
    /** Every submitted document, including those that `sources` omits. */
    readonly contains: readonly Address[]
    /** Identifies the new labels of the ConfigSets, which a review does not store. */
    readonly labels: Digest
    readonly replaced?: readonly ReplacedRequest[]
  }
}

/** The parts of a request's creation or edit that its content does not store. */
export interface DraftOptions {
  readonly title?: string
  /** Compare-and-swap on the versions of its ConfigSets, by path. */
  readonly ifVersions?: Readonly<Record<string, number>>
  /** Refuses content that could not be submitted, instead of storing it as a draft. */
  readonly mustBeValid?: boolean
}

/** An earlier request of a pipeline. */
export interface ReplacedRequest {
  readonly id: string
  readonly title: string
  /** Names its changes that the successor still makes. */
  readonly changes: readonly string[]
  /** Set if it was rejected. The reason can be empty. */
  readonly rejection?: string
}

/** The steps of a change request that create no job. */
export type RequestStep = 'submit' | 'approve' | 'reject' | 'withdraw'

export type RolloutAction = 'pause' | 'resume' | 'promote' | 'abort' | 'retry'
