import { flagStatus } from '../../../core/contract/flag-status.ts'
import { type Flag, FLAG_KEY, flagIn } from '../../../core/manifest/flags/flag.ts'
import { withPercent } from '../../../core/manifest/flags/split.ts'

/**
 * Returns the value with which every user gets false, or undefined if the flag has no such variant. The flag is
 * enabled, because programs would otherwise use the default in their code. A split goes to 0%, and other targeting is
 * removed.
 */
export function turnedOff(value: unknown): unknown {
  if (typeof value === 'boolean') return false
  const flag = flagIn(value)
  const off = Object.entries(flag?.variants ?? {}).find(([, served]) => served === false)?.[0]
  if (flag === undefined || off === undefined) return undefined
  const next: Flag = { ...flag, state: 'ENABLED', defaultVariant: off }
  const withdrawn = { [FLAG_KEY]: withPercent(next, 0) }
  const { targeting: _, ...untargeted } = next
  return flagStatus(withdrawn).status === 'off' ? withdrawn : { [FLAG_KEY]: untargeted }
}
