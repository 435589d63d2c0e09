import type { RequestContext } from '../../../actors/request/chart.ts'
import type { Address } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Reader, RoleAt } from '../governance/vocabulary.ts'
import type { ApiKeyView } from './access-views.ts'
import type { ActorAtView, ActorView } from './actor-views.ts'
import type { Admitted, Caller, Holder } from './caller.ts'
import type { CourseQuery, CourseView, NodeMapQuery, NodeMapView } from './course-views.ts'
import type {
  DeploymentFilter,
  DeploymentsView,
  DeploymentView,
  EnginePlanView,
  EnginePreview,
  JobLogView,
  OfferView,
} from './deployment-views.ts'
import type { MomentView, RecordDetailView, RecordsView } from './record-views.ts'
import type { FoundKeys, NodeBrief } from './overview-views.ts'
import type { DependenciesView, QuotaView } from './platform-views.ts'
import type { RequestView, StepHindrances, WhoView } from './request-views.ts'
import type {
  AuditView,
  DocumentView,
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
  TokenView,
} from './views.ts'
import type { UpgradeView } from './upgrade-views.ts'

/** Filters a list by name, before it is counted and cut into pages. */
export type Keep = (name: string) => boolean

/** What can be asked of any state: the present one, or one that was. */
export interface StateReads extends ModuleReads {
  /** A job that `keep` leaves out is as if it were not there. */
  job(id: string, keep?: Reader['seesJob']): JobView
  jobs(
    page: PageRequest,
    filter?: { readonly state?: string; readonly group?: string },
    keep?: Reader['seesJob'],
  ): Page<JobView>
  jobPlan(id: string): Promise<PlanView>
  /** What a job changed, in one line. It names only resources whose address `keep` accepts. */
  jobSummary(id: string, keep?: (address: string) => boolean): Promise<string | undefined>
  key(path: string, key: string, version?: number): Promise<KeyView>
  path(path: string, version?: number): Promise<PathView>
  paths(
    prefix: string,
    page: PageRequest,
    keep?: (path: string) => boolean,
  ): Page<{ readonly path: string; readonly version: number; readonly keys: number }>
  /** The keys in whose path, name or value all `words` stand, which are in lower case. */
  findKeys(words: readonly string[], limit: number, keep?: (path: string) => boolean): Promise<FoundKeys>
  history(path: string, page: PageRequest): Page<HistoryView>
  /** The same with what each version changed, and what became of it; fewer at once. With a key, its changes alone. */
  changes(path: string, page: PageRequest, key?: string): Promise<Page<HistoryView>>
  group(name: string): GroupView
  groups(page: PageRequest, keep?: Keep): Page<GroupView>
  groupRevisions(name: string, page: PageRequest): Page<RevisionView>
  groupDiff(name: string, from: number, to: number): Promise<DiffView>
  /** `awaited`: only those in trouble or on their way. */
  groupNodes(name: string, page: PageRequest, filter?: { readonly awaited?: boolean }): Page<GroupNodeView>
  /** The nodes that refuse a revision, fell back, or are there and lack the committed one while nothing rolls out. */
  oddNodes(name: string): readonly GroupNodeView[]
  effective(name: string, revision?: number): Promise<EffectiveView>
  node(name: string): NodeView
  nodes(page: PageRequest, keep?: Keep): Page<NodeView>
  nodeMap(query: NodeMapQuery, keep?: (address: string) => boolean): NodeMapView
  nodeBriefs(): readonly NodeBrief[]
  policy(name: string): PolicyView
  policies(page: PageRequest, keep?: Keep): Page<PolicyView>
  /** A plain document by its kind (`team`) and its name or path. */
  document(kind: string, name: string): DocumentView
  documents(kind: string, page: PageRequest, keep?: (name: string) => boolean): Page<DocumentView>
  actors(page: PageRequest, filter: ActorFilter): Page<ActorView>
  request(id: string): Promise<RequestView>
  requests(page: PageRequest, filter: RequestFilter): Promise<Page<RequestView>>
}

/** Offers, deployments, and what their engines said. */
/** The reads that modules implement. */
export interface ModuleReads extends DeploymentReads, UpgradeReads, PlatformReads {}

export interface PlatformReads {
  /** With a path, the part of the graph around that deployment. One that is shown but not open shows no order. */
  dependencies(
    path?: string,
    sight?: { isShown(path: string): boolean; isOpen(path: string): boolean },
  ): DependenciesView
  /** Of the namespaces that have a quota. */
  quotas(page: PageRequest, keep?: (path: string) => boolean): Page<QuotaView>
  quota(path: string): QuotaView
  /** Those that bind a team: of the namespaces where it may order, and of those above them. */
  teamQuotas(team: string, page: PageRequest, keep?: (path: string) => boolean): Page<QuotaView>
  teamRoles(team: string, keep?: (path: string) => boolean): readonly RoleAt[]
}

export interface DeploymentReads {
  /** The offers in which all words of `search` stand. What `keep` leaves out is as if it were not there. */
  catalog(page: PageRequest, search?: string, keep?: (name: string) => boolean): Page<OfferView>
  offer(name: string, keep?: (name: string) => boolean): OfferView
  deployment(path: string): Promise<DeploymentView>
  /** What `keep` leaves out is in no count either. */
  deployments(
    page: PageRequest,
    filter?: DeploymentFilter,
    keep?: (path: string) => boolean,
  ): Promise<DeploymentsView>
  /** The newest plan: the one at the gate, the one that was applied, or the one that mends drift. */
  deploymentPlan(path: string): Promise<EnginePlanView>
  jobLog(id: string): Promise<JobLogView>
}

export interface UpgradeReads {
  /** It names only the deployments that `shows` lets through, and counts the others only for the offer's owner. */
  upgrade(
    offer: string,
    sight?: { readonly isOwner: boolean; readonly shows: (path: string) => boolean },
  ): UpgradeView
}

/** Who is let in, and what they may see and do. */
export interface AccessReads {
  authenticate(apiKey: string): Admitted | undefined
  /** As `authenticate`, of what a browser's session knows. */
  principalOf(holder: Holder): Admitted | undefined
  /** What a principal may look at now. */
  readerOf(principal: string): Reader
  whoAmI(caller: Pick<Caller, 'principal' | 'scopes'>): WhoView
  /** Why a principal may not change what stands at an address, as `hindranceAt` has it. */
  hindrance(principal: string, about: string): string | undefined
  stepHindrances(principal: string, request: string): StepHindrances
  tokens(page: PageRequest, keep?: Keep): Page<TokenView>
  apiKeys(page: PageRequest, keep?: Keep): Page<ApiKeyView>
}

/** What happened, and what happens next: these read the journal or wait for it. */
export interface JournalReads {
  /** Resolves with the job when it ended, or as it stands when `timeoutMs` passed. */
  waitForJob(id: string, timeoutMs: number): Promise<JobView>
  audit(page: HistoryRequest, filter: AuditFilter): Promise<Page<AuditView>>
  /**
   * An actor as it is, or as it was after record `atSeq`: that is a replay, a few at a time
   * (`KONOR_REPLAY_BUSY`), over a bounded number of records (`KONOR_REPLAY_TOO_LONG`), until the signal aborts.
   */
  actor(address: string, atSeq?: number, signal?: AbortSignal): Promise<ActorAtView>
  /** What the journal tells of an actor, newest first: its events, and audit entries about it. */
  actorEvents(address: string, page: HistoryRequest): Promise<Page<EventView>>
  /** All that central knew after record `seq`. As for `actor`, that is a replay; those of late are kept for a while. */
  at(seq: number, signal?: AbortSignal): Promise<StateReads & Pick<AccessReads, 'readerOf'>>
  /** The records around a sequence, the oldest first; around the newest one when undefined. */
  records(around: number | undefined, limit: number): Promise<RecordsView>
  /** The record that was the newest at a time of the wall clock. Throws for the future, and for what is not kept. */
  moment(wallMs: number | undefined): Promise<MomentView>
  /** One record with its messages: it is folded once more, on the state before it. */
  record(seq: number, signal?: AbortSignal): Promise<RecordDetailView>
  /** How the rollout of a revision went: its records are folded once more, some more of them with each call. */
  course(group: string, revision: number, query: CourseQuery, signal?: AbortSignal): Promise<CourseView>
  /** The index of the newest folded record, as `TIMELINE-SEQ`. */
  index(): string
  /** Resolves when this replica has folded `index`; rejects with `KONOR_ENGINE_TIMEOUT` after `timeoutMs`. */
  waitForIndex(index: string, timeoutMs: number): Promise<void>
  /**
   * Public events after `since` (`TIMELINE-SEQ.K`), or only new ones when undefined, without gap or repetition, until
   * the signal aborts. Yields a `ResetView` first when `since` is compacted or of a foreign timeline. A consumer that
   * is too slow is ended with `KONOR_ENGINE_SLOW_CONSUMER`.
   */
  events(since: string | undefined, signal: AbortSignal): AsyncIterable<EventView | ResetView>
}

/** What every central answers, a follower too. The answers come from durable state only. */
export interface ControlReads extends StateReads, AccessReads, JournalReads {
  frozen(): boolean
  health(): HealthView
}

export interface AuditFilter {
  readonly actor?: string
  readonly resource?: string
  readonly action?: string
  readonly from?: string
  readonly to?: string
  readonly keep?: (data: CborValue, seq: number) => boolean
}

export interface RequestFilter {
  readonly state?: string
  readonly keep?: (request: RequestContext) => boolean
}

export interface ActorFilter {
  readonly kind?: string
  /** As `ActorView.state` has it. */
  readonly state?: string
  readonly keep?: (address: Address) => boolean
}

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
  /** Nodes that come to a group, or lose it, because its selector changes. */
  readonly nodes?: readonly {
    readonly group: string
    readonly joining: readonly string[]
    readonly leaving: readonly string[]
  }[]
  /** The engines' own plans for the Deployments among the manifests. */
  readonly deployments?: readonly EnginePreview[]
  /** Groups that are left out, since they layer paths that the caller may not see. */
  readonly hidden?: readonly string[]
  /** What is valid, and likely a mistake. */
  readonly warnings?: readonly string[]
}
