// The interface through which a module extends a running central.
import type { Caller } from '../../core/contract/caller.ts'
import type { Control } from '../../core/contract/control.ts'
import type { StateReads, DiffView } from '../../core/contract/reads.ts'
import type { JobView } from '../../core/contract/views.ts'
import type { ControlWrites } from '../../core/contract/writes.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Leader, RunningLeader } from '../../core/leader/leader.ts'
import type { CoreModule, PreparedOrder } from '../../core/leader/module.ts'
import type { Registry } from '../../core/leader/registry.ts'
import type { ManifestDocument } from '../../core/manifest/manifest-document.ts'
import type { Condition } from '../../monitoring/health/watch-conditions.ts'
import type { Metrics } from '../api/metrics/create-metrics.ts'
import type { Closers, ComposeOptions } from './compose-options.ts'
import type { LinkHostOptions } from './link-host/link-host-options.ts'
import type { StateSources } from './reads/state-reads.ts'
import type { WritesContext } from './writes/writes-context.ts'

export type ServerRegistry = Registry<ServerModule>

export interface ServerModule extends CoreModule {
  /** Returns reads of one state. Central also calls this for past states. */
  reads?(sources: StateSources): Partial<StateReads>
  /** Updates the module's gauges before a metrics scrape. */
  setGauges?(metrics: Metrics, view: StateView): void
  /** Called when this central becomes the leader, before it accepts agents. */
  lead?(term: Term): LeadingModule
  /** Returns what a follower serves instead of the module's writes and controllers. `refuse` rejects a call. */
  follow?(follower: Leader, refuse: () => Promise<never>): Partial<Control>
}

/** One period of leadership. Central runs `closers` in reverse order when it ends. */
export interface Term {
  readonly leader: RunningLeader
  readonly options: ComposeOptions
  readonly closers: Closers
  /** In recovery mode a module must start no work. */
  readonly isRecoveryMode: boolean
}

export interface LeadingModule {
  /** Receives the runner messages of agent links. At most one module may set it. */
  readonly runners?: LinkHostOptions['runners']
  writes?(context: WritesContext): Partial<ControlWrites>
  /** Starts background loops that submit writes. Not called in recovery mode. */
  startControllers?(context: WritesContext): Controllers
  /** Adds to the diff of a preview. A read-only caller has no `admin` scope. */
  extendDiff?(
    context: WritesContext,
    caller: Caller,
    diff: DiffView,
    apply: PreviewedApply,
  ): Promise<DiffView>
  /** Retries a job that the module ran. Returns undefined for any other job. */
  retryJob?(context: WritesContext, id: string, caller: Caller): Promise<JobView> | undefined
}

export interface Controllers {
  readonly control?: Partial<Control>
  /** Conditions that central raises alerts for. */
  readonly conditions?: readonly Condition[]
}

export interface PreviewedApply {
  readonly documents: readonly ManifestDocument[]
  readonly orders: readonly PreparedOrder[]
}

/** Merges the modules' parts of `Control`. Each module type-checks its own part, which this cast relies on. */
export function mergeParts<Whole extends object>(parts: readonly (Partial<Whole> | undefined)[]): Whole {
  return Object.assign({}, ...parts) as Whole
}
