// The interface through which a module extends the state machine. `runtime/platform` is one such module.
import type { JobContext } from '../../../actors/job/context.ts'
import type { AnyStatechart } from '../../../actors/domain/statechart.ts'
import type { DeploymentOutcome } from '../contract/deployment-views.ts'
import type { StepView } from '../contract/views.ts'
import type { CommandHandler } from '../kernel/input.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Kind } from '../kinds/kind.ts'
import type { Command, FoldHooks } from './commands/command.ts'
import type { ApplyHooks } from './preparation.ts'
import { StateHistory, Kernel } from '../kernel/kernel.ts'
import type { DeclareBody } from './commands/declare-body.ts'

/** A journal replays only with every module that wrote to it, so a released module must stay registered. */
export interface CoreModule {
  readonly kinds: readonly Kind[]
  readonly statecharts?: readonly AnyStatechart[]
  /**
   * Returns commands by their name in the journal. A name must never change. A command can call `declare` to create a
   * job within its own record.
   */
  commands?(declare: CommandHandler<DeclareBody>): Readonly<Record<string, Command>>
  readonly fold?: FoldHooks
  readonly apply?: ApplyHooks
  /** Returns the steps of a job that the module runs, for the job's view. */
  jobSteps?(view: StateView, job: JobContext): readonly ModuleStep[]
}

export interface ModuleStep {
  readonly outcome: DeploymentOutcome
  readonly step: StepView
}

/** The kinds, statecharts, commands and hooks of the core and its modules. Hooks run in module order. */
export interface Registry<Module extends CoreModule = CoreModule> {
  readonly modules: readonly Module[]
  readonly kinds: readonly Kind[]
  readonly statecharts: readonly AnyStatechart[]
  readonly foldHooks: readonly FoldHooks[]
  readonly applyHooks: readonly ApplyHooks[]
  readonly commands: ReadonlyMap<string, Command>
  /** The commands as the kernel runs them: each is authorized before it is applied. */
  readonly handlers: Readonly<Record<string, CommandHandler<never>>>
  /** Creates a kernel with an empty state. */
  createKernel(trail?: StateHistory): Kernel
}
