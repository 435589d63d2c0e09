// The interface through which a module extends a running central.
import type { Control } from '../../core/contract/control.ts'
import type { StateReads } from '../../core/contract/reads.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Leader, RunningLeader, PositionedState } from '../../core/leader/leader.ts'
import type { CoreModule, Registry } from '../../core/leader/module.ts'
import type { Condition } from '../../monitoring/health/watch-conditions.ts'
import type { Metrics } from '../api/metrics/create-metrics.ts'
import type { LinkHostOptions } from './link-host/link-host-options.ts'
import type { WritesContext, WriteHooks } from './writes/writes-context.ts'
import { DecodedBlobs } from './reads/decoded-blobs.ts'
import type { TimeReference } from './reads/rollout-view.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { Logger } from '../../lib/ports/logger.ts'

export type ServerRegistry = Registry<ServerModule>

export interface ServerModule extends CoreModule {
  /** Returns reads of one state. Central also calls this for past states. */
  reads?(context: ReadContext): Partial<StateReads>
  /** Updates the module's gauges before a metrics scrape. */
  setGauges?(metrics: Metrics, view: StateView): void
  /** Called when this central becomes the leader, before it accepts agents. */
  lead?(term: LeaderTerm): LeadingModule
  /** Returns what a follower serves instead of the module's writes and controllers. `refuse` rejects a call. */
  follow?(follower: Leader, refuse: () => Promise<never>): Partial<Control>
}

export interface ReadContext {
  readonly state: PositionedState
  readonly blobs: DecodedBlobs
  /** Pairs journal time with wall-clock time, for deadlines. */
  now(): TimeReference
}

/** One period of leadership. Central runs `closers` in reverse order when it ends. */
export interface LeaderTerm {
  readonly leader: RunningLeader
  readonly options: {
    readonly clock: Clock
    readonly random: Random
    readonly logger: Logger
    /** Where the module may store files. A simulated central has none. */
    readonly dataDir?: string
  }
  readonly closers: (() => Promise<void> | void)[]
  /** In recovery mode a module must start no work. */
  readonly isRecoveryMode: boolean
}

export interface LeadingModule extends WriteHooks {
  /** Receives the runner messages of agent links. At most one module may set it. */
  readonly runners?: LinkHostOptions['runners']
  /** Starts background loops that submit writes. Not called in recovery mode. */
  startControllers?(context: WritesContext): Controllers
}

export interface Controllers {
  readonly control?: Partial<Control>
  /** Conditions that central raises alerts for. */
  readonly conditions?: readonly Condition[]
}
