import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { flagIn, hasTargeting } from '../manifest/flags/flag.ts'
import { splitOf, splitText } from '../manifest/flags/split.ts'
import type { FlagUse } from './value-views.ts'

const DISABLED = 'disabled'
const CODE_DEFAULT = 'default in the code'

/** A flag is off only if everyone gets `false`. The result names variants, but no values, which may be secret. */
export function flagStatus(value: unknown): Pick<FlagUse, 'status' | 'detail'> {
  const flag = flagIn(value)
  if (typeof value === 'boolean') return { status: value ? 'on' : 'off', detail: 'plain value' }
  if (flag === undefined) return { status: 'other', detail: isSealed(value) ? 'sealed' : 'not a flag' }
  if (flag.state === 'DISABLED') return { status: 'other', detail: DISABLED }
  const split = splitOf(flag)
  if (split === undefined && hasTargeting(flag)) return { status: 'partial', detail: 'targeting rules' }
  const variants = split?.shares.filter(({ weight }) => weight > 0).map(({ variant }) => variant) ?? [
    flag.defaultVariant ?? '',
  ]
  const served = new Set(variants.map(variant => flag.variants[variant]))
  const status = served.size > 1 ? 'partial' : served.has(true) ? 'on' : served.has(false) ? 'off' : 'other'
  const fallback = flag.defaultVariant ?? CODE_DEFAULT
  if (split === undefined) return status === 'other' ? { status, detail: fallback } : { status }
  return status === 'off' && flag.variants[fallback] !== false
    ? { status: 'partial', detail: `${splitText(split)}, unidentified users: ${fallback}` }
    : { status, detail: splitText(split) }
}

/** Whether some user may get `true`. Programs that ignore a flag use the default in their code. */
export function mayBeOn({ status, detail }: Pick<FlagUse, 'status' | 'detail'>): boolean {
  return status === 'other' ? detail === DISABLED || detail === CODE_DEFAULT : status !== 'off'
}

/** Such as `flag: on`. Undefined for a value that is not a flag. */
export function flagSummary(value: unknown): string | undefined {
  if (flagIn(value) === undefined) return undefined
  const { status, detail = status } = flagStatus(value)
  return `flag: ${detail}`
}

export const FLAG_STATUS_TITLES: readonly (readonly [FlagUse['status'], string])[] = [
  ['on', 'On'],
  ['partial', 'Partial'],
  ['off', 'Off'],
  ['other', 'Other'],
]

/** The text after a group's name, such as ` (region=eu; on 10%, off 90%)`. */
export function flagUseSuffix({ variant, detail, candidate, nodes }: FlagUse): string {
  const reach = nodes && `delivered to ${nodes.delivered} of ${nodes.total} nodes`
  const parts = [variant, detail, candidate && 'rolling out', reach].filter(Boolean)
  return parts.length === 0 ? '' : ` (${parts.join('; ')})`
}
