import { countChanges, isDestructive, type PlanNote } from '../../actors/vocabulary/engine-plan.ts'
import { clipText } from '../../runtime/network/links/clip-text.ts'
import {
  DIAGNOSTIC_LENGTH_MAX,
  OUTPUT_NAMES_MAX,
  PLAN_CHANGES_MAX,
  PLAN_NOTES_MAX,
  PLAN_TEXT_LENGTH_MAX,
  type PlanResult,
} from '../../runtime/network/links/runner-protocol.ts'
import { sealPart } from '../../runtime/lib/sealing/engine-state.ts'
import type { ValueKey } from '../../runtime/lib/sealing/value-key.ts'
import type { Engine, EnginePlan } from './engine.ts'
import type { Secrets } from './secrets.ts'

/** These fields hold the product's own keywords. */
const KEYWORD_FIELDS = new Set(['action', 'kind'])
const OUTPUT_NAME_LENGTH_MAX = 1_024

/** Builds the plan report for central: masked for users, and sealed without masks for rules. */
export function planReport(
  plan: EnginePlan,
  engine: Engine,
  secrets: Secrets,
  keys: readonly ValueKey[],
): PlanResult {
  const approvalsFirst = (one: PlanNote, other: PlanNote): number =>
    Number(!one.needsApproval) - Number(!other.needsApproval)
  const real = {
    changes: [
      ...plan.changes.filter(isDestructive),
      ...plan.changes.filter(one => !isDestructive(one)),
    ].slice(0, PLAN_CHANGES_MAX),
    notes: (plan.notes ?? []).toSorted(approvalsFirst).slice(0, PLAN_NOTES_MAX),
  }
  const shown = { changes: masked(real.changes, engine, secrets), notes: masked(real.notes, engine, secrets) }
  const json = JSON.stringify(real)
  const { outputNames } = plan
  const hasNames =
    outputNames !== undefined &&
    outputNames.length <= OUTPUT_NAMES_MAX &&
    outputNames.every(name => name.length <= OUTPUT_NAME_LENGTH_MAX)
  return {
    is: 'planned',
    counts: countChanges(plan.changes),
    changes: shown.changes,
    text: clipText(secrets.redact(plan.text), PLAN_TEXT_LENGTH_MAX),
    ...(shown.notes.length > 0 && { notes: shown.notes }),
    ...(hasNames && { outputNames }),
    ...(json !== JSON.stringify(shown) && { unmasked: sealPart(keys, 'plan', Buffer.from(json)) }),
  }
}

/** Masks and clips the texts of changes, notes or diagnostics. */
export function masked<Item extends object>(
  items: readonly Item[],
  engine: Engine,
  secrets: Secrets,
): readonly Item[] {
  const inName = (text: string): string => secrets.redactName(text)
  const mask = (name: string, text: string): string => {
    if (name !== 'address') return secrets.redact(text)
    return engine.valuesInAddress === undefined
      ? inName(text)
      : text.replaceAll(engine.valuesInAddress, inName)
  }
  const field = ([name, value]: [string, unknown]): [string, unknown] => [
    name,
    typeof value === 'string' && !KEYWORD_FIELDS.has(name)
      ? clipText(mask(name, value), DIAGNOSTIC_LENGTH_MAX)
      : value,
  ]
  return items
    .slice(0, PLAN_CHANGES_MAX)
    .map(item => Object.fromEntries(Object.entries(item).map(field)) as Item)
}
