import { configSetAddress } from '../../../../actors/domain/address.ts'
import { alertAddress } from '../../../../actors/domain/addresses.ts'
import type { ConfigSetContext } from '../../../../actors/configset/statechart.ts'
import { schemaFor } from '../../../core/governance/schemas.ts'
import { contextOf, isInState, liveContexts } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { hasAnnotations } from '../../../core/manifest/schema-annotations.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import type { Condition, Finding } from '../../../monitoring/health/watch-conditions.ts'
import type { Rotation } from '../reads/value-warnings.ts'
import type { Pause } from '../../../core/contract/reads.ts'

const KIND = 'overdue-rotation'
const NAMED_KEYS_MAX = 5

interface Known {
  readonly version: number
  readonly schema: unknown
  readonly rotations: readonly Rotation[]
}

/**
 * Raises one alert for each ConfigSet with a value that is older than its `x-confman-rotation-days`. A ConfigSet is
 * read again only after it or its schema has changed.
 */
export function overdueRotations(
  read: (set: ConfigSetContext) => Promise<readonly Rotation[]>,
  clock: Clock,
  pause: Pause,
  logger: Logger,
): Condition {
  let known: ReadonlyMap<string, Known> | undefined
  let isReading = false
  const refresh = async (view: StateView): Promise<void> => {
    const next = new Map<string, Known>()
    const sets = view.count('schema') === 0 ? [] : liveContexts(view.list('configset'))
    for (const set of sets) {
      await pause()
      const [{ path, head }, schema] = [set, schemaFor(view, set.path)?.schema]
      if (head.deleted || schema === undefined || !hasAnnotations(schema)) continue
      const last = known?.get(path)
      const isCurrent = last?.version === head.version && last.schema === schema
      next.set(path, isCurrent ? last : { version: head.version, schema, rotations: await read(set) })
    }
    known = next
  }
  return {
    kind: KIND,
    evaluate(view) {
      if (!isReading) {
        isReading = true
        void refresh(view)
          .catch((cause: unknown) => logger.warn({ err: cause }, 'cannot check which values need a rotation'))
          .finally(() => (isReading = false))
      }
      return (
        known &&
        [...known].flatMap(([path, { rotations }]) => findingOf(view, path, rotations, clock.wallMs()))
      )
    },
  }
}

function findingOf(
  view: StateView,
  path: string,
  rotations: readonly Rotation[],
  wallMs: number,
): Finding | [] {
  const overdue = rotations.filter(({ dueMs }) => dueMs <= wallMs)
  const isRotated = (named: string) => overdue.every(({ key }) => key !== named)
  // An alert keeps its first summary. It therefore clears, and the next evaluation names the remaining keys.
  if (overdue.length === 0 || alertedKeys(view, path).some(isRotated)) return []
  const names = overdue.map(({ key, days }) => `${key} (every ${days} days)`)
  return {
    subject: configSetAddress(path),
    summary: `${path} has values that are overdue for rotation: ${formatNames(names, NAMED_KEYS_MAX)}`,
    evidence: { path, keys: overdue.slice(0, NAMED_KEYS_MAX).map(({ key }) => key) },
  }
}

function alertedKeys(view: StateView, path: string): readonly string[] {
  const alert = view.get(alertAddress(KIND, configSetAddress(path)))
  return alert && isInState(alert, 'raised') ? (contextOf(alert).evidence['keys'] as readonly string[]) : []
}
