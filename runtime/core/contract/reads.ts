import type { ServiceEvidence } from './service-evidence.ts'
import type { RequestContext } from '../../../actors/request/statechart.ts'
import type { DoctorView, FindingView } from './protection-views.ts'
import type { Address } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Reader, RoleAt } from '../governance/vocabulary.ts'
import type { ApiKeyView } from './access-views.ts'
import type { ActorAtView, ActorView } from './actor-views.ts'
import type { AuthenticatedCaller, Caller, CredentialHolder } from './caller.ts'
import type { TimelineQuery, RolloutTimelineView, NodeMapQuery, NodeMapView } from './timeline-views.ts'
import type {
  DeploymentFilter,
  DeploymentsView,
  DeploymentView,
  EnginePlanView,
  JobLogView,
  OfferView,
} from './deployment-views.ts'
import type { MomentView, RecordDetailView, RecordsView } from './record-views.ts'
import type { FoundKeys, NodeBrief } from './overview-views.ts'
import type { DependenciesView, QuotaView } from './platform-views.ts'
import type { RequestView, StepBlockers, WhoView } from './request-views.ts'
import type {
  AuditView,
  ConfigSetRow,
  DiffView,
  DocumentView,
  EffectiveView,
  FlagsView,
  UsageView,
  ValuesView,
  EventView,
  GroupNodeView,
  GroupView,
  HistoryRequest,
  HistoryView,
  JobDiff,
  JobView,
  SubmissionView,
  KeyView,
  NodeView,
  Page,
  PageRequest,
  PathView,
  PlanView,
  PolicyView,
  ResetView,
  RevisionView,
  TokenView,
} from './views.ts'
import type { UpgradeView } from './upgrade-views.ts'
import type { HealthView } from './fleet-views.ts'

/** Filters a list by name, before counting and pagination. */
export type NameFilter = (name: string) => boolean

/** A long read calls it between its steps, so that other work can run. The state may advance meanwhile. */
export type Pause = () => Promise<void>

export type ValueReader = Pick<Reader, 'may' | 'mayList' | 'mayReadText'>

/** Queries that work on the current state or a historical one. */
export interface StateReads extends ModuleReads {
  /** A job that `keep` rejects is treated as not found. */
  job(id: string, keep?: Reader['seesJob']): JobView
  /** Like `job`, but pauses within a job that has many groups. */
  jobInSteps(id: string, pause: Pause, keep?: Reader['seesJob']): Promise<JobView>
  jobs(page: PageRequest, filter?: JobFilter, keep?: Reader['seesJob']): Page<JobView>
  jobPlan(id: string): Promise<PlanView>
  /** Adds `progress` to the pending groups of open jobs, and the earliest time at which they end. */
  withProgress(jobs: readonly JobView[], reader?: Reader): readonly JobView[]
  /** Adds `restartRequired` to those groups of a job whose values the reader may see. */
  withRestartKeys(job: JobView, reader?: ValueReader): Promise<JobView>
  /** Adds `delivery` and its note to an undo, a rollback or an urgent job. It scans the nodes, so lists omit it. */
  withDelivery(job: JobView, reader?: ValueReader): Promise<JobView>
  /** Summarizes a job's changes in one line. Names only resources whose address `keep` accepts. */
  jobSummary(id: string, keep?: (address: string) => boolean): Promise<string | undefined>
  /** Covers the ConfigSets that match the filter's `path` and `group`. Undefined if the job is not retained. */
  jobDiff(id: string, options?: JobDiffOptions): Promise<JobDiff | undefined>
  key(path: string, key: string, version?: number): Promise<KeyView>
  path(path: string, version?: number): Promise<PathView>
  paths(prefix: string, page: PageRequest, keep?: (path: string) => boolean): Page<ConfigSetRow>
  /** Finds the keys whose path, name or value contains all of the lower-case `words`. */
  findKeys(words: readonly string[], limit: number, keep?: (path: string) => boolean): Promise<FoundKeys>
  history(path: string, page: PageRequest): Page<HistoryView>
  /**
   * Like `history`, with each version's changes and outcome, in smaller pages. With `key`, returns only that key's
   * changes.
   */
  changes(path: string, page: PageRequest, key?: string): Promise<Page<HistoryView>>
  group(name: string): GroupView
  groups(page: PageRequest, keep?: NameFilter): Page<GroupView>
  /** Returns a group's findings, or undefined if the reader may only list the group. */
  protection(name: string, reader?: ValueReader): readonly FindingView[] | undefined
  /** Returns undefined if the reader may only list the group. */
  evidence(name: string, reader?: ValueReader): readonly ServiceEvidence[] | undefined
  /** Whether a group has a `fail` that the reader may see. */
  isAtRisk(name: string, reader?: ValueReader): boolean
  groupRevisions(name: string, page: PageRequest): Page<RevisionView>
  groupDiff(name: string, from: number, to: number): Promise<DiffView>
  /** `awaited` selects only nodes that have a problem or are still in progress. */
  groupNodes(name: string, page: PageRequest, filter?: { readonly awaited?: boolean }): Page<GroupNodeView>
  /**
   * Returns the nodes that reject a revision, fell back, or are online without the committed revision while no rollout
   * runs.
   */
  divergedNodes(name: string): readonly GroupNodeView[]
  effective(name: string, revision?: number, node?: string): Promise<EffectiveView>
  /** Explains the values that a node runs, or the group's committed values. */
  values(name: string, node?: string, reader?: ValueReader): Promise<ValuesView>
  pathUsage(path: string, page: PageRequest, key?: string, reader?: ValueReader): Promise<Page<UsageView>>
  flags(below: string, reader?: ValueReader): Promise<FlagsView>
  node(name: string): NodeView
  nodes(page: PageRequest, keep?: NameFilter): Page<NodeView>
  nodeMap(query: NodeMapQuery, keep?: (address: string) => boolean): NodeMapView
  nodeBriefs(): readonly NodeBrief[]
  policy(name: string): PolicyView
  policies(page: PageRequest, keep?: NameFilter): Page<PolicyView>
  /** Returns a plain document by its kind (`team`) and its name or path. */
  document(kind: string, name: string): DocumentView
  documents(kind: string, page: PageRequest, keep?: (name: string) => boolean): Page<DocumentView>
  actors(page: PageRequest, filter: ActorFilter): Page<ActorView>
  request(id: string): Promise<RequestView>
  requests(page: PageRequest, filter: RequestFilter): Promise<Page<RequestView>>
}

/** The dependency graph, quotas and team roles. */
/** The reads that modules implement. */
export interface ModuleReads extends DeploymentReads, UpgradeReads, PlatformReads {}

export interface PlatformReads {
  /**
   * With a path, returns the subgraph around that deployment. A deployment that is shown but not open reveals no
   * operation.
   */
  dependencies(
    path?: string,
    visibility?: {
      isShown(path: string): boolean
      isOpen(path: string): boolean
      isListed(group: string): boolean
    },
  ): DependenciesView
  /** Lists the Namespaces that have a quota. */
  quotas(page: PageRequest, keep?: (path: string) => boolean): Page<QuotaView>
  quota(path: string): QuotaView
  /** Lists the quotas that bind a team, from the Namespaces where it may deploy and their parents. */
  teamQuotas(team: string, page: PageRequest, keep?: (path: string) => boolean): Page<QuotaView>
  teamRoles(team: string, keep?: (path: string) => boolean): readonly RoleAt[]
}

export interface DeploymentReads {
  /** Lists the offers that match all words of `search`. Offers that `keep` rejects are treated as not found. */
  catalog(page: PageRequest, search?: string, keep?: (name: string) => boolean): Page<OfferView>
  offer(name: string, keep?: (name: string) => boolean): OfferView
  deployment(path: string): Promise<DeploymentView>
  /** Deployments that `keep` rejects are also excluded from the counts. */
  deployments(
    page: PageRequest,
    filter?: DeploymentFilter,
    keep?: (path: string) => boolean,
  ): Promise<DeploymentsView>
  /** Returns the newest plan, which awaits approval, was applied, or would repair drift. */
  deploymentPlan(path: string): Promise<EnginePlanView>
  jobLog(id: string): Promise<JobLogView>
}

export interface UpgradeReads {
  /** Names only the deployments that `shows` accepts. Counts the others only for the offer's owner. */
  upgrade(
    offer: string,
    visibility?: { readonly isOwner: boolean; readonly shows: (path: string) => boolean },
  ): UpgradeView
}

/** Authentication and permission queries. */
export interface AccessReads {
  authenticate(apiKey: string): AuthenticatedCaller | undefined
  /** Like `authenticate`, for the credential in a browser session. */
  principalOf(holder: CredentialHolder): AuthenticatedCaller | undefined
  /** Returns the reader that decides what a principal may see now. */
  readerOf(principal: string): Reader
  /** Whether the principal's roles allow an undo of the job. */
  mayUndo(principal: string, job: string): boolean
  /** Returns those of `undo`, `cancel` and `retry` that the principal's roles do not allow. */
  deniedJobActions(principal: string, job: string): readonly string[]
  whoAmI(caller: Pick<Caller, 'principal' | 'scopes'>): WhoView
  /** Returns why a principal may not change the resource at an address. */
  blocker(principal: string, about: string): string | undefined
  stepBlockers(principal: string, request: string): StepBlockers
  tokens(page: PageRequest, keep?: NameFilter): Page<TokenView>
  apiKeys(page: PageRequest, keep?: NameFilter): Page<ApiKeyView>
}

/** Queries that read the journal or wait for it. */
export interface JournalReads {
  /** Resolves with the job when it finishes, or with its current state after `timeoutMs`. */
  waitForJob(id: string, timeoutMs: number): Promise<JobView>
  /** Compares everything that a job submitted with the groups' committed values. */
  jobSubmission(id: string, reader: ValueReader, pause?: Pause): Promise<SubmissionView>
  audit(page: HistoryRequest, filter: AuditFilter): Promise<Page<AuditView>>
  /**
   * Returns an actor now or after record `atSeq`. A historical read is a replay, with limits on concurrency
   * (`KONOR_REPLAY_BUSY`) and length (`KONOR_REPLAY_TOO_LONG`). The signal aborts it.
   */
  actor(address: string, atSeq?: number, signal?: AbortSignal): Promise<ActorAtView>
  /** Returns an actor's events and audit entries, newest first. */
  actorEvents(address: string, page: HistoryRequest): Promise<Page<EventView>>
  /** Returns central's state after record `seq`. This is a replay, as in `actor`. Recent results are cached briefly. */
  at(seq: number, signal?: AbortSignal): Promise<StateReads & Pick<AccessReads, 'readerOf'>>
  /** Returns the records around a sequence number, oldest first. Defaults to the newest record. */
  records(around: number | undefined, limit: number): Promise<RecordsView>
  /** Returns the newest record as of a wall clock time. Throws for a future time or one that is no longer retained. */
  recordAtTime(wallMs: number | undefined): Promise<MomentView>
  /** Returns one record with its messages, by folding it again on the preceding state. */
  record(seq: number, signal?: AbortSignal, actor?: string): Promise<RecordDetailView>
  /** Returns a revision's rollout timeline by replaying its records. Each call replays more of them. */
  rolloutTimeline(
    group: string,
    revision: number,
    query: TimelineQuery,
    signal?: AbortSignal,
  ): Promise<RolloutTimelineView>
  /** The index of the newest folded record, as `TIMELINE-SEQ`. */
  index(): string
  /** Resolves when this replica has folded `index`. Rejects with `KONOR_ENGINE_TIMEOUT` after `timeoutMs`. */
  waitForIndex(index: string, timeoutMs: number): Promise<void>
  /**
   * Streams public events after `since` (`TIMELINE-SEQ.K`), or only new ones, without gaps or duplicates until the
   * signal aborts. Yields a `ResetView` first if `since` is compacted or from another journal timeline. Disconnects a
   * slow consumer with `KONOR_ENGINE_SLOW_CONSUMER`.
   */
  events(since: string | undefined, signal: AbortSignal): AsyncIterable<EventView | ResetView>
}

/** The reads that every central serves, including followers. They use only durable state. */
export interface ControlReads extends StateReads, AccessReads, JournalReads {
  /** Assesses the named groups, or else central and every group that the reader may read. */
  doctor(reader: Reader, groups: readonly string[], pause?: Pause): Promise<DoctorView>
  frozen(): boolean
  health(): HealthView
}

export interface JobFilter {
  readonly state?: string
  /** Matches the jobs that have not ended. */
  readonly isOpen?: true
  readonly group?: string
  /** Matches ConfigSets and deployments at or below this path. */
  readonly path?: string
  /** A duration or a timestamp. Matches jobs that had not ended by then. */
  readonly since?: string
  /** Hidden resources never match, so a filter cannot reveal them. */
  readonly sees?: Reader['mayList']
  /** Omits the jobs with these IDs. */
  readonly except?: ReadonlySet<string>
}

export interface JobDiffOptions extends JobFilter {
  readonly reader?: ValueReader
  /** Counts the bytes that were compared. The diffs of one request share it, and so share one limit. */
  readonly work?: { bytes: number }
  /** Also finds the groups in which a change had no effect. */
  readonly hasEffects?: boolean
  readonly pause?: Pause
}

export interface AuditFilter extends Pick<JobFilter, 'sees'> {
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
  /** In the format of `ActorView.state`. */
  readonly state?: string
  readonly keep?: (address: Address) => boolean
}
