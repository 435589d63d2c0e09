import type { Address } from '../../actors/vocabulary/address.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import type { ProposalContext } from '../../actors/proposal/chart.ts'
import type { Reader } from '../governance/vocabulary.ts'
import type { Vouched } from '../identity/identity-provider.ts'
import type { AppAction } from '../links/protocol.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import type { ManifestSource } from '../manifest/manifest-source.ts'
import type { FleetDiffView } from './fleet-views.ts'
import type { GossipView } from './gossip-views.ts'
import type { AnalyticsReads } from './analytics-views.ts'
import type { SealKeyView, SealRenewalView, SealView } from './seal-views.ts'
import type { RecordDetailView, RecordsView } from './record-views.ts'
import type { PoliciesVerdict } from './verdict-views.ts'
import type { AppView } from './app-view.ts'
import type { RequestView, StepHindrances, WhoView } from './request-views.ts'
import type { ApiKeyView, NewApiKey } from './key-views.ts'
import type {
  ActorAtView,
  ActorView,
  AuditView,
  EffectiveView,
  EntryDiff,
  EventView,
  GroupNodeView,
  GroupView,
  HistoryRequest,
  HistoryView,
  JobView,
  KeyView,
  NodeView,
  Page,
  PageRequest,
  PathView,
  PolicyView,
  RevisionView,
  DocumentView,
  TokenView,
} from './views.ts'

/** Who asks, and how to tell a repetition of one request from a second request. */
export interface Caller {
  /** `key/ID` of the API key, or `system`. */
  readonly principal: string
  readonly scopes: readonly string[]
  readonly idempotencyKey?: string
  /** Digest of the request's method, path and body: another body under the same key is refused. */
  readonly requestDigest?: Digest
  /** As it was before it covered the key, for requests that are remembered from then. */
  readonly formerDigest?: Digest
  /** W3C trace context of the request, carried to job, link frames and agent logs. */
  readonly traceparent?: string
  /** From where it came; left out where another central passed it on. */
  readonly ip?: string
  /** Why they ask, in their own words. */
  readonly message?: string
}

/** What somebody showed: an API key, by its digest, or that the identity provider vouches for them, by their name. */
export type Holder = ({ readonly keyDigest: Digest } | { readonly person: string }) & {
  /** Of a browser: how often its person had been locked out when it signed in. It is signed out by the next time. */
  readonly locks?: number
}

/** Somebody who is let in. */
export interface Admitted extends Pick<Caller, 'principal' | 'scopes'> {
  /** How often an admin has locked them out so far; never, unless it says so. */
  readonly locks?: number
  /** What they should know of their rights. */
  readonly warning?: string
}

export interface ApplyOptions {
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

export interface PlanView {
  readonly digest: Digest
  readonly plan: CborValue
}

export interface DiffView {
  readonly changed: boolean
  readonly groups: readonly { readonly group: string; readonly changes: readonly EntryDiff[] }[]
  readonly sets: readonly { readonly path: string; readonly changes: readonly EntryDiff[] }[]
  /** Policies, groups and plain documents that are new, or other than before. */
  readonly documents?: readonly { readonly address: string; readonly changes: readonly EntryDiff[] }[]
  /** Groups that are left out, since they layer paths that the caller may not see. */
  readonly hidden?: readonly string[]
  /** What is valid, and likely a mistake. */
  readonly warnings?: readonly string[]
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

export interface AuditFilter {
  readonly actor?: string
  readonly resource?: string
  readonly action?: string
  readonly from?: string
  readonly to?: string
  readonly keep?: (data: CborValue) => boolean
}

export interface RequestFilter {
  readonly state?: string
  readonly keep?: (request: ProposalContext) => boolean
}

export interface ActorFilter {
  readonly kind?: string
  /** As `ActorView.state` has it. */
  readonly state?: string
  readonly keep?: (address: Address) => boolean
}

/**
 * Everything that REST, the CLI and tests may ask of a central. Writes resolve when they are durable; all throw
 * `KonorError`. Reads answer from durable state only.
 */
export interface Control extends AnalyticsReads {
  apply(sources: readonly ManifestSource[], options: ApplyOptions, caller: Caller): Promise<JobView>
  /** Plays the policies of manifests through; nothing is declared. */
  checkPolicies(sources: readonly ManifestSource[], caller: Caller): Promise<PoliciesVerdict>
  /** What `apply` would do now. Refuses with whatever would refuse that; nothing is written. */
  dryRun(sources: readonly ManifestSource[], options: ApplyOptions, caller: Caller): Promise<DryRunView>
  /** As `dryRun`, also for callers that may only read: they hear what it would do for others. */
  preview(sources: readonly ManifestSource[], caller: Caller): Promise<DryRunView>
  changeEntries(change: EntryChange, caller: Caller): Promise<JobView>
  /** Entries of a path, as reads give them, with the values behind the sealed ones. The audit says who saw which. */
  reveal(path: string, entries: Entries, caller: Caller): Promise<Entries>
  sealStatus(): Promise<SealView>
  /** New values are sealed with it. `KONOR_SEAL_RING_FIXED` where the ring is no file. */
  addSealKey(caller: Caller): Promise<SealKeyView>
  /** `KONOR_SEAL_KEY_IN_USE` while anything needs it. */
  removeSealKey(id: string, caller: Caller): Promise<void>
  /** Seals with the newest key what older ones sealed, and what is in plain from before it was sealed. */
  renewSeals(caller: Caller): Promise<SealRenewalView>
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
  /** With `seen` it is refused (`KONOR_ENGINE_VERSION_MOVED`) when the group has come to another revision since. */
  rollout(group: string, action: RolloutAction, caller: Caller, seen?: number): Promise<JobView>
  /** The revision whose content an undo brings back now; null where there is none. */
  undoTarget(group: string): Promise<number | null>
  rollback(group: string, toRevision: number | undefined, caller: Caller, seen?: number): Promise<JobView>
  cancelJob(id: string, mode: 'stop-after-current' | 'abort-and-observe', caller: Caller): Promise<JobView>
  retryJob(id: string, caller: Caller): Promise<JobView>
  createToken(
    group: string,
    request: { readonly uses?: number; readonly expiresInMs?: number },
    caller: Caller,
  ): Promise<{
    readonly id: string
    readonly token: string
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
  drainNode(name: string, caller: Caller): Promise<NodeView>
  undrainNode(name: string, caller: Caller): Promise<NodeView>
  removeNode(name: string, caller: Caller): Promise<void>
  freeze(caller: Caller): Promise<void>
  thaw(caller: Caller): Promise<void>
  /** Goes back, follows the repository again, or tries again; resolves when the server has taken it. */
  steerApp(
    request: {
      readonly node: string
      readonly app: string
      readonly action: AppAction
      readonly to?: string
    },
    caller: Caller,
  ): Promise<AppView>
  /** Begins to rotate the group key of gossip; refuses with `KONOR_GOSSIP_ROTATING` while that is under way. */
  rotateGossipKey(caller: Caller): Promise<GossipView>

  /** Resolves with the job when it ended, or as it stands when `timeoutMs` passed. */
  waitForJob(id: string, timeoutMs: number): Promise<JobView>
  job(id: string): JobView
  jobs(page: PageRequest, filter?: { readonly state?: string; readonly group?: string }): Page<JobView>
  jobPlan(id: string): Promise<PlanView>
  key(path: string, key: string, version?: number): Promise<KeyView>
  path(path: string, version?: number): Promise<PathView>
  paths(
    prefix: string,
    page: PageRequest,
    keep?: (path: string) => boolean,
  ): Page<{ readonly path: string; readonly version: number; readonly keys: number }>
  history(path: string, page: PageRequest): Page<HistoryView>
  /** The same with what each version changed, and what became of it; fewer at once. */
  changes(path: string, page: PageRequest): Promise<Page<HistoryView>>
  group(name: string): GroupView
  groups(page: PageRequest): Page<GroupView>
  groupRevisions(name: string, page: PageRequest): Page<RevisionView>
  groupDiff(name: string, from: number, to: number): Promise<DiffView>
  groupNodes(name: string, page: PageRequest): Page<GroupNodeView>
  effective(name: string, revision?: number): Promise<EffectiveView>
  node(name: string): NodeView
  nodes(page: PageRequest): Page<NodeView>
  /** Applications from Git on all servers, as their agents told them last. */
  apps(page: PageRequest): Page<AppView>
  app(node: string, name: string): AppView
  tokens(page: PageRequest): Page<TokenView>
  apiKeys(page: PageRequest): Page<ApiKeyView>
  policy(name: string): PolicyView
  policies(page: PageRequest): Page<PolicyView>
  /** A plain document by its kind (`team`) and its name or path. */
  document(kind: string, name: string): DocumentView
  documents(kind: string, page: PageRequest, keep?: (name: string) => boolean): Page<DocumentView>
  request(id: string): Promise<RequestView>
  requests(page: PageRequest, filter: RequestFilter): Promise<Page<RequestView>>
  /** What a principal may look at now. */
  readerOf(principal: string): Reader
  whoAmI(caller: Pick<Caller, 'principal' | 'scopes'>): WhoView
  /** Why a principal may not change what stands at an address, as `hindranceAt` has it. */
  hindrance(principal: string, about: string): string | undefined
  stepHindrances(principal: string, request: string): StepHindrances
  frozen(): boolean
  gossip(): GossipView
  fleetDiff(): Promise<FleetDiffView>
  audit(page: HistoryRequest, filter: AuditFilter): Promise<Page<AuditView>>
  actors(page: PageRequest, filter: ActorFilter): Page<ActorView>
  /**
   * An actor as it is, or as it was after record `atSeq`: that is a replay, a few at a time
   * (`KONOR_REPLAY_BUSY`), over a bounded number of records (`KONOR_REPLAY_TOO_LONG`), until the signal aborts.
   */
  actor(address: string, atSeq?: number, signal?: AbortSignal): Promise<ActorAtView>
  /** All that central knew after record `seq`. As for `actor`, that is a replay; those of late are kept for a while. */
  at(seq: number, signal?: AbortSignal): Promise<StateReads>
  /** The records around a sequence, the oldest first; around the newest one when undefined. */
  records(around: number | undefined, limit: number): Promise<RecordsView>
  /** One record with its messages: it is folded once more, on the state before it. */
  record(seq: number, signal?: AbortSignal): Promise<RecordDetailView>
  /** What the journal tells of an actor, newest first: its events, and audit entries about it. */
  actorEvents(address: string, page: HistoryRequest): Promise<Page<EventView>>

  /** The index of the newest folded record, as `TIMELINE-SEQ`. */
  index(): string
  /** Resolves when this replica has folded `index`; rejects with `KONOR_ENGINE_TIMEOUT` after `timeoutMs`. */
  waitForIndex(index: string, timeoutMs: number): Promise<void>
  /** Appends a fenced barrier record and resolves with its index: a read after it is linearizable. */
  barrier(): Promise<string>
  /**
   * Public events after `since` (`TIMELINE-SEQ.K`), or only new ones when undefined, without gap or repetition, until
   * the signal aborts. Yields a `ResetView` first when `since` is compacted or of a foreign timeline. A consumer that
   * is too slow is ended with `KONOR_ENGINE_SLOW_CONSUMER`.
   */
  events(since: string | undefined, signal: AbortSignal): AsyncIterable<EventView | ResetView>
  authenticate(apiKey: string): Admitted | undefined
  /** As `authenticate`, of what a browser's session knows. */
  principalOf(holder: Holder): Admitted | undefined
  /**
   * As `authenticate`, of somebody whom the identity provider vouches for: undefined when no team takes them in. What
   * is new of them is recorded first.
   */
  meet(vouched: Vouched): Promise<Admitted | undefined>
  health(): HealthView
}

/** What can be asked of any state: the present one, or one that was. */
export type StateReads = Pick<
  Control,
  | 'job'
  | 'jobs'
  | 'jobPlan'
  | 'key'
  | 'path'
  | 'paths'
  | 'history'
  | 'changes'
  | 'group'
  | 'groups'
  | 'groupRevisions'
  | 'groupDiff'
  | 'groupNodes'
  | 'effective'
  | 'node'
  | 'nodes'
  | 'policy'
  | 'policies'
  | 'document'
  | 'documents'
  | 'actors'
  | 'request'
  | 'requests'
>

export interface ResetView {
  readonly reset: true
  readonly id: string
  readonly groups: readonly GroupView[]
  readonly nodes: readonly NodeView[]
}

export interface HealthView {
  readonly ready: boolean
  /** Set while the cluster takes no node and no write. */
  readonly role?: 'looking'
  readonly checks: readonly { readonly name: string; readonly ok: boolean; readonly detail: string }[]
  readonly cluster: string
  readonly timeline: number
  readonly epoch: number
  readonly version: string
}
