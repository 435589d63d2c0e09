// Work whose cost the author of a document controls: CEL expressions, JSON Schemas and parsers. Central runs it in a
// sandbox process (runtime/server/central/sandbox). The CLI and the simulator run it inline.

import type { RuleSpec } from './document-kind.ts'
import { pointerOf, type Step } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import { evaluateOrderRules, type OrderRulesInput } from './evaluate-order.ts'
import type { Entries } from './manifest-document.ts'
import type { Problem } from './problems.ts'
import { checkRule } from './rule-examples.ts'
import type { RuleResult } from './rule-expression.ts'
import type { EntryAnnotations } from './schema-annotations.ts'
import { type ChangedText, type NewSyntaxError, newSyntaxError } from './syntax-errors.ts'
import {
  checkValueSchema,
  schemaViolationsOf,
  annotationsWithinTime,
  uncheckedProblem,
} from './value-schema.ts'

/** The evaluation was stopped. The text describes the exceeded limit. */
export interface LimitExceeded {
  readonly exceeded: string
}

/** Inputs and outputs are JSON, because they cross a process boundary. */
interface Signatures {
  rule: { input: RuleSpec; output: readonly Problem[] }
  schema: { input: { schema: Schema; at: readonly Step[] }; output: readonly Problem[] }
  misfits: { input: { schema: Schema; entries: Entries; before: Entries }; output: readonly Problem[] }
  notes: {
    input: { schema: Schema; keys: readonly string[] }
    output: readonly EntryAnnotations[] | LimitExceeded
  }
  order: { input: OrderRulesInput; output: readonly RuleResult[] | LimitExceeded }
  syntax: { input: ChangedText; output: NewSyntaxError }
}

export type TaskKind = keyof Signatures
export type TaskInput<Kind extends TaskKind> = Signatures[Kind]['input']
export type TaskOutput<Kind extends TaskKind> = Signatures[Kind]['output']

export interface Task<Kind extends TaskKind = TaskKind> {
  readonly kind: Kind
  readonly input: TaskInput<Kind>
  /** The ConfigSet whose entries are in the input. Writes with the same subject are serialized. */
  readonly subject?: string
}

/** Returns the output of a task synchronously. */
export type Evaluate = <Kind extends TaskKind>(task: Task<Kind>) => TaskOutput<Kind>

/** Runs the tasks of one request. They share its time budget. */
export type EvaluateAsync = <Kind extends TaskKind>(task: Task<Kind>) => Promise<TaskOutput<Kind>>

export interface Evaluator {
  /**
   * Starts a request. `owner` identifies the caller for fair scheduling, so that one caller cannot starve the others.
   */
  forRequest(owner: string): EvaluateAsync
}

interface Definition<Kind extends TaskKind> {
  run(input: TaskInput<Kind>): TaskOutput<Kind>
  /**
   * A placeholder that lets a caller continue and discover its other tasks. It accepts everything and seals
   * everything.
   */
  assumed(input: TaskInput<Kind>): TaskOutput<Kind>
  /** The output of a task that was stopped. It never accepts anything. */
  stopped(input: TaskInput<Kind>, why: string): TaskOutput<Kind>
}

const DEFINITIONS: { readonly [Kind in TaskKind]: Definition<Kind> } = {
  rule: {
    run: checkRule,
    assumed: () => [],
    stopped: (_, why) => [{ pointer: '/spec/expression', message: `the rule cannot be checked: ${why}` }],
  },
  schema: {
    run: ({ schema, at }) => checkValueSchema(schema, at),
    assumed: () => [],
    stopped: ({ at }, why) => [{ pointer: pointerOf(at), message: `the schema cannot be compiled: ${why}` }],
  },
  misfits: {
    run: ({ schema, entries, before }) => schemaViolationsOf(schema, entries, before),
    assumed: () => [],
    stopped: (_, why) => [uncheckedProblem(why)],
  },
  notes: {
    run: ({ schema, keys }) =>
      annotationsWithinTime(schema, keys) ?? { exceeded: 'a pattern in the schema takes too long' },
    assumed: ({ keys }) => keys.map(() => ({ isEncrypted: true, rotationDays: undefined })),
    stopped: (_, exceeded) => ({ exceeded }),
  },
  order: {
    run: evaluateOrderRules,
    assumed: ({ expressions }) => expressions.map(() => true),
    stopped: (_, exceeded) => ({ exceeded }),
  },
  syntax: { run: newSyntaxError, assumed: () => ({}), stopped: (_, exceeded) => ({ exceeded }) },
}

export const evaluateInline: Evaluate = ({ kind, input }) => DEFINITIONS[kind].run(input)

export const INLINE_EVALUATOR: Evaluator = { forRequest: () => async task => evaluateInline(task) }

export const assumedOutput: Evaluate = ({ kind, input }) => DEFINITIONS[kind].assumed(input)

export function stoppedOutput<Kind extends TaskKind>(
  { kind, input }: Task<Kind>,
  why: string,
): TaskOutput<Kind> {
  return DEFINITIONS[kind].stopped(input, why)
}
