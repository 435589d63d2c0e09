import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { Delivery } from '../../actors/domain/delivery.ts'
import {
  type Diagnostic,
  diagnosticText,
  type EngineOptions,
  type OperationFlags,
  type PlanNote,
  type ResourceChange,
} from '../../actors/domain/engine-plan.ts'
import { isOutage } from '../../runtime/lib/git/remote-failure.ts'
import type { Target } from '../../runtime/network/links/runner-protocol.ts'
import type { Program } from './engine-process.ts'

/**
 * An adapter for a provisioning tool. An engine holds no state in memory. All data about a deployment is in its
 * workplace files, so the agent may restart between any two calls. `conformance.test.kit.ts` tests every engine.
 */
export interface Engine {
  /** The state file's name, for a tool that requires a specific one. Default: `state`. */
  stateName?(path: string): string
  /** Computes a plan without changing resources or state. Writes what `applying` needs to `scratch`. */
  plan(engineContext: EngineContext, isDestroy: boolean): Promise<EnginePlan>
  /** Returns the command that applies exactly the last plan. The runner starts it at most once. */
  applyCommand(engineContext: EngineContext, isDestroy: boolean): Program
  /** Converts an output line of that command to a log line, or returns `undefined` to skip it. */
  readLine(line: string): LogLine | undefined
  /** Returns whether this exit code and output mean that the command finished normally and wrote its state. */
  isCleanExit(code: number, lines: readonly string[]): boolean
  /** Extracts the cause of a failure from the command's output. */
  diagnostics(engineContext: EngineContext, lines: readonly string[], code: number): readonly Diagnostic[]
  /** Returns the planned changes whose outcome neither the output nor the state shows. */
  changesWithUnknownOutcome(
    engineContext: EngineContext,
    lines: readonly string[],
    plan: EnginePlan,
  ): Promise<readonly ResourceChange[]>
  outputs(engineContext: EngineContext): Promise<Readonly<Record<string, Output>>>
  /** Returns the currently known secret values, in addition to sensitive outputs. */
  secrets(engineContext: EngineContext): Promise<readonly unknown[]>
  /** Returns false for a state file that is only partially written. */
  isCompleteState(state: Uint8Array): boolean
  /** Returns whether a file that a run wrote in the module folder is retained for the next run. By default, none is. */
  retainsFile?(name: string): boolean
  /** Matches the parts of an address that can come from a value. By default, the whole address is masked. */
  readonly valuesInAddress?: RegExp
  /** For an engine that commits to Git: the last status that its plan or apply observed. Makes no remote call. */
  delivery?(engineContext: EngineContext): Promise<Delivery | undefined>
  /** For an engine whose apply can push a branch, and then needs its merge. */
  readonly merges?: {
    /** Returns whether the apply exited to wait for a merge. */
    isAwaited(engineContext: EngineContext, code: number): boolean
    /**
     * Resolves after the merge, and rejects if there will be none. Calls `onCheck` after each check, with the error if
     * the repository was unreadable.
     */
    wait(engineContext: EngineContext, onCheck: (problem?: string) => void): Promise<void>
  }
}

/** Creates an engine from this machine's programs at agent startup. */
export type EngineFactory = (machine: EngineHost) => Engine

export interface EngineHost {
  /** Returns a program's location on the PATH. Aborts agent startup if it is missing. */
  readonly requireProgram: (program: string) => string
  /** Aborts agent startup with this reason. */
  readonly refuse: (why: string) => never
}

/** An engine's files and inputs for one deployment. */
export interface EngineContext {
  readonly path: string
  /** A copy of the module for this plan. */
  readonly module: string
  /** Identifies the offer version and module. It is set during a plan. */
  readonly version: string
  /** The absolute paths of the offer's files, excluding those that runs wrote. It is set during a plan. */
  readonly offered: readonly string[]
  /** For an engine with `keeps`: a persistent folder that is copied to central after each apply. */
  readonly kept: string
  /** Shared by all deployments of this runner. It may be lost. */
  readonly shared: string
  /** Emptied before each plan. */
  readonly scratch: string
  /** A cache for downloads. It persists between plans, but may be lost. */
  readonly cache: string
  /** Every change to this file is mirrored to central. */
  readonly stateFile: string
  /** A JSON file with the requested input values. */
  readonly valuesFile: string
  readonly values: Readonly<Record<string, CborValue>>
  readonly options: EngineOptions
  readonly flags: OperationFlags
  /** See `Task`. */
  readonly isOfferUnused: boolean
  readonly isDestroy: boolean
  readonly target?: Target | undefined
  /** Aborts when the task must stop. */
  readonly stop: AbortSignal
  /** Runs a read-only command to completion. It is killed if the task stops. */
  run(program: Program): Promise<{ readonly code: number; readonly stdout: string; readonly stderr: string }>
}

export interface EnginePlan {
  readonly changes: readonly ResourceChange[]
  /** True if there is nothing to apply. A plan without resource changes may still have new outputs. */
  readonly isEmpty: boolean
  readonly text: string
  readonly notes?: readonly PlanNote[]
  /** The outputs that will exist after the apply. Omitted if the engine cannot know them in advance. */
  readonly outputNames?: readonly string[]
  /** Those of `outputNames` that keep their value. Omitted if the engine cannot know that in advance. */
  readonly stableOutputs?: readonly string[]
  /** Values in the plan that must not leave the runner. */
  readonly secrets: readonly unknown[]
  /** The existing outputs for which the plan already has a different value. */
  readonly outdatedOutputs?: readonly string[]
  /** Whether the apply may create secrets that are not known yet. */
  readonly makesSecrets: boolean
}

export interface Output {
  readonly value: CborValue
  readonly isSensitive: boolean
}

export interface LogLine {
  readonly text: string
  /** Whether the line is free text from a program. It could contain a secret that this apply created. */
  readonly isFree: boolean
}

/** An engine rejected its input or failed. */
export class EngineFailure extends Error {
  readonly diagnostics: readonly Diagnostic[]

  constructor(diagnostics: readonly Diagnostic[]) {
    super(diagnostics.map(diagnosticText).join('; '))
    this.diagnostics = diagnostics
  }
}

/** Returns the diagnostics of any error that an engine throws. */
export function diagnosticsOf(thrown: unknown): readonly Diagnostic[] {
  if (thrown instanceof EngineFailure) return thrown.diagnostics
  return [{ summary: (thrown as Error).message, ...(isOutage(thrown) && { isOutage: true }) }]
}

/** Builds a diagnostic from the last output lines, for a program without structured diagnostics. */
export function tailDiagnostic(summary: string, output: string): Diagnostic {
  const detail = output.trim().split('\n').slice(-10).join('\n')
  return detail === '' ? { summary } : { summary, detail }
}

/** Returns `undefined` for invalid JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
