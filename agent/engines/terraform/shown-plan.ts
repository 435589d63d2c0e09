// Reads a saved plan in Terraform's "JSON output format", as `show -json` prints it.

import { isDeepStrictEqual } from 'node:util'
import type { ChangeAction, PlanNote, ResourceChange } from '../../../actors/domain/engine-plan.ts'
import type { EnginePlan } from '../engine.ts'
import { HOOK_ACTIONS } from './ui-lines.ts'

interface Change {
  readonly actions: readonly string[]
  readonly before?: unknown
  readonly after?: unknown
  readonly after_unknown?: unknown
  readonly before_sensitive?: unknown
  readonly after_sensitive?: unknown
  readonly importing?: { readonly id?: string }
  readonly replace_paths?: readonly (readonly (string | number)[])[]
}

interface ShownChange {
  readonly address: string
  readonly previous_address?: string
  readonly action_reason?: string
  readonly change: Change
}

export interface ShownPlan {
  readonly resource_changes?: readonly ShownChange[]
  readonly output_changes?: Readonly<Record<string, Change>>
  readonly variables?: Readonly<Record<string, { readonly value: unknown }>>
  readonly configuration?: { root_module?: { variables?: Readonly<Record<string, { sensitive?: boolean }>> } }
}

const REASONS: Readonly<Record<string, string>> = {
  replace_because_tainted: 'it is tainted',
  replace_by_request: 'requested with --replace',
  replace_by_triggers: 'triggered by replace_triggered_by',
  delete_because_no_resource_config: 'removed from the module',
  delete_because_no_module: 'removed from the module',
}

export function planOf(shown: ShownPlan): Omit<EnginePlan, 'isEmpty' | 'text'> {
  const { resource_changes: resources = [], output_changes: outputs = {}, variables = {} } = shown
  const changes = resources.flatMap(({ address, action_reason: reason = '', change }): ResourceChange[] => {
    const action = actionOf(change.actions)
    if (action === undefined) return []
    const fields = change.replace_paths?.map(steps => steps.join('.')).join(', ')
    const why = REASONS[reason] ?? (fields && `${fields} cannot be changed in place`)
    return [{ address, action, ...(why && { why }) }]
  })
  const all = [...resources.map(({ change }) => change), ...Object.values(outputs)]
  const declared = Object.entries(shown.configuration?.root_module?.variables ?? {})
  const secrets = [
    ...all.flatMap(one => [
      ...markedValues(one.before, one.before_sensitive),
      ...markedValues(one.after, one.after_sensitive),
    ]),
    ...declared.flatMap(([name, { sensitive }]) => (sensitive === true ? [variables[name]?.value] : [])),
  ]
  const makesSecrets = Object.values(outputs).some(
    one => one.after_sensitive === true && JSON.stringify(one.after_unknown ?? false).includes('true'),
  )
  // Terraform does not store an output whose value is null.
  const outputNames = Object.entries(outputs).flatMap(
    ([name, { after = null, after_unknown: unknown = false }]) =>
      after !== null || unknown !== false ? name : [],
  )
  const stableOutputs = outputNames.filter(name => outputs[name]?.actions.join() === 'no-op')
  return { changes, secrets, makesSecrets, outputNames, stableOutputs, notes: resources.flatMap(notesOf) }
}

/** A value that only the apply computes, such as `timestamp()`, differs in every plan and is left out. */
export function outdatedOutputsOf({ output_changes: outputs = {} }: ShownPlan): readonly string[] {
  return Object.entries(outputs).flatMap(
    ([name, { before = null, after = null, after_unknown: unknown }]) => {
      const isKnown = !/\btrue\b/.test(JSON.stringify(unknown ?? false))
      return before !== null && isKnown && !isDeepStrictEqual(before, after) ? name : []
    },
  )
}

function notesOf({ address, previous_address: previous, change }: ShownChange): readonly PlanNote[] {
  const { importing, actions } = change
  const notes: PlanNote[] = []
  if (importing !== undefined) {
    const from = importing.id === undefined ? '' : ` from ${importing.id}`
    notes.push({
      kind: 'import',
      address,
      text: `${address} is imported${from}. Deleting the deployment will destroy it.`,
    })
  }
  if (previous !== undefined) notes.push({ kind: 'move', address, text: `${previous} moves to ${address}.` })
  if (actions.includes('forget'))
    notes.push({
      kind: 'forget',
      address,
      text: `${address} is removed from the state but not destroyed.`,
      needsApproval: true,
    })
  return notes
}

/** An unknown action counts as a destroy, so it waits for approval. */
function actionOf(actions: readonly string[]): ChangeAction | undefined {
  const [action, more] = actions.filter(one => !['no-op', 'read', 'forget'].includes(one))
  if (more !== undefined) return 'replace'
  return action === undefined ? undefined : (HOOK_ACTIONS[action] ?? 'destroy')
}

/** Returns the parts of `value` that are `true` in `marks`, which has the same shape. */
function markedValues(value: unknown, marks: unknown): readonly unknown[] {
  if (marks === true) return [value]
  if (typeof marks !== 'object' || marks === null || typeof value !== 'object' || value === null) return []
  return Object.entries(marks).flatMap(([key, inner]) => markedValues(Reflect.get(value, key), inner))
}
