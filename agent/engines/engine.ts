import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { Delivery } from '../../actors/vocabulary/delivery.ts'
import {
  type Diagnostic,
  diagnosticText,
  type EngineOptions,
  type OrderFlags,
  type PlanNote,
  type ResourceChange,
} from '../../actors/vocabulary/engine-plan.ts'
import type { Target } from '../../runtime/network/links/runner-protocol.ts'
import type { Program } from './engine-process.ts'

/**
 * A program that makes infrastructure. An engine keeps nothing in memory: whatever it knows of a deployment is in the
 * files of its workplace, so any call may come from another start of the agent than the one before. `conformance.ts`
 * holds every engine to this.
 */
export interface Engine {
  /** The name of the state file, where the program cannot be told one. Otherwise it is `state`. */
  stateName?(path: string): string
  /** Changes nothing in the world, nor in the state. Leaves in `scratch` what `applying` needs. */
  plan(place: Workplace, isDestroy: boolean): Promise<EnginePlan>
  /** The program that carries out exactly the plan that was made last. The runner starts it, once. */
  applying(place: Workplace, isDestroy: boolean): Program
  /** What a line of that program means to people; undefined for nothing. */
  readLine(line: string): LogLine | undefined
  /** Whether that program came to its end by itself, with the state written, when it left this code and these lines. */
  isOrderlyEnd(code: number, lines: readonly string[]): boolean
  /** Why that program failed, from all its lines. */
  diagnostics(place: Workplace, lines: readonly string[], code: number): readonly Diagnostic[]
  /** The changes of the plan of which its lines and the state do not tell whether they happened. */
  unknownAfter(
    place: Workplace,
    lines: readonly string[],
    plan: EnginePlan,
  ): Promise<readonly ResourceChange[]>
  outputs(place: Workplace): Promise<Readonly<Record<string, Output>>>
  /** Values that the engine knows to be secret now, beside its sensitive outputs. */
  secrets(place: Workplace): Promise<readonly unknown[]>
  /** False for a state file that was read, or left, in the middle of a write. */
  isWhole(state: Uint8Array): boolean
  /** Whether a file that a run wrote beside the module stays for the next run. Without this, no file stays. */
  keeps?(name: string): boolean
  /** Matches the parts of an address that can come from a value. Without this, the whole address is masked. */
  readonly valuesInAddress?: RegExp
  /** Of an engine that commits to Git: what its plan or its apply saw last. It asks nobody. */
  delivery?(place: Workplace): Promise<Delivery | undefined>
}

/** Makes an engine with the programs of this machine, when the agent starts. */
export type EngineMaker = (machine: Machine) => Engine

export interface Machine {
  /** Where a program is on the PATH. Without it the agent does not start. */
  readonly need: (program: string) => string
  /** Keeps the agent from starting, for this reason. */
  readonly refuse: (why: string) => never
}

/** Where an engine works on one deployment. */
export interface Workplace {
  readonly path: string
  /** A copy of the module, made for this plan. */
  readonly module: string
  /** Identifies the offer version and module. It is set during a plan. */
  readonly version: string
  /** The absolute paths of the offer's files, without those that runs wrote. It is set during a plan. */
  readonly offered: readonly string[]
  /** For an engine with `keeps`: files here stay, and central gets a copy after each apply. */
  readonly kept: string
  /** Shared by all deployments of this runner. It may be lost. */
  readonly shared: string
  /** Emptied before each plan. */
  readonly scratch: string
  /** Stays between plans, and may be lost: downloads go here. */
  readonly cache: string
  /** Central gets a copy of each change of this file. */
  readonly stateFile: string
  /** Holds what was ordered, as JSON. */
  readonly valuesFile: string
  readonly values: Readonly<Record<string, CborValue>>
  readonly options: EngineOptions
  readonly flags: OrderFlags
  /** As in `Task`. */
  readonly isOfferUnused: boolean
  readonly target?: Target | undefined
  /** Aborts when the task is to end. */
  readonly stop: AbortSignal
  /** Runs a program that changes nothing, to its end. It is ended when the task is. */
  run(program: Program): Promise<{ readonly code: number; readonly stdout: string; readonly stderr: string }>
}

export interface EnginePlan {
  readonly changes: readonly ResourceChange[]
  /** Nothing is to be applied. A plan without changes may still have new outputs. */
  readonly isEmpty: boolean
  readonly text: string
  readonly notes?: readonly PlanNote[]
  /** The outputs that exist after the apply. Left out when the engine cannot tell before it. */
  readonly outputNames?: readonly string[]
  /** Values in it that must not leave the runner. */
  readonly secrets: readonly unknown[]
  /** The apply may make secrets that are not known yet. */
  readonly makesSecrets: boolean
}

export interface Output {
  readonly value: CborValue
  readonly isSensitive: boolean
}

export interface LogLine {
  readonly text: string
  /** A program wrote it in its own words: it could hold a secret that this very apply has made. */
  readonly isFree: boolean
}

/** An engine has refused, or failed. */
export class EngineFailure extends Error {
  readonly diagnostics: readonly Diagnostic[]

  constructor(diagnostics: readonly Diagnostic[]) {
    super(diagnostics.map(diagnosticText).join('; '))
    this.diagnostics = diagnostics
  }
}

/** Where a program has no diagnostics of its own, its last lines say most. */
export function lastWords(summary: string, output: string): Diagnostic {
  const detail = output.trim().split('\n').slice(-10).join('\n')
  return detail === '' ? { summary } : { summary, detail }
}

/** Undefined for text that is no JSON. */
export function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
