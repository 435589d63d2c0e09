import type { Flag } from './flag.ts'

/** Targeting that consists of one `fractional` rule with constant variants and weights. */
export interface Split {
  /** The expression that identifies a user. Without it, flagd uses the flag's key and the targeting key. */
  readonly by?: unknown
  readonly shares: readonly Share[]
  readonly total: number
}

export interface Share {
  readonly variant: string
  readonly weight: number
}

/** Returns undefined for any other targeting. */
export function splitOf({ targeting = {} }: Flag): Split | undefined {
  const { fractional } = targeting
  if (!Array.isArray(fractional) || Object.keys(targeting).length !== 1) return undefined
  const items: readonly unknown[] = fractional
  const hasBy = !Array.isArray(items[0])
  const shares = items.slice(hasBy ? 1 : 0).map(shareOf)
  if (!shares.every(share => share !== undefined)) return undefined
  const total = shares.reduce((sum, { weight }) => sum + weight, 0)
  return total === 0 ? undefined : { ...(hasBy && { by: items[0] }), shares, total }
}

function shareOf(item: unknown): Share | undefined {
  if (!Array.isArray(item) || item.length > 2) return undefined
  const [variant, weight = 1] = item as readonly unknown[]
  const isWeight = typeof weight === 'number' && Number.isInteger(weight) && weight >= 0
  return typeof variant === 'string' && isWeight ? { variant, weight } : undefined
}

export function percentOf(weight: number, total: number): number {
  return Number(((100 * weight) / total).toPrecision(6))
}

/** Such as `on 10%, off 90%`. */
export function splitText({ shares, total }: Split): string {
  return shares.map(({ variant, weight }) => `${variant} ${percentOf(weight, total)}%`).join(', ')
}

/**
 * Returns the share that a percentage refers to: the variant that is `true`, or else the one that is not the default.
 * Only a split between two variants has one, because a third variant would have its users moved too.
 */
export function rolledOutShare({ variants, defaultVariant }: Flag, { shares }: Split): Share | undefined {
  if (shares.length !== 2 || shares[0]?.variant === shares[1]?.variant) return undefined
  return (
    shares.find(({ variant }) => variants[variant] === true) ??
    shares.find(({ variant }) => variant !== defaultVariant)
  )
}

/**
 * Gives the rolled-out variant the weight that is nearest to `percent`. The order and the total weight stay the same,
 * so only the boundary moves, and a growing variant keeps all of its users.
 */
export function withPercent(flag: Flag, percent: number): Flag {
  const split = splitOf(flag)
  const share = split && rolledOutShare(flag, split)
  if (split === undefined || share === undefined) return flag
  const weight = Math.round((split.total * percent) / 100)
  if (weight === share.weight) return flag
  const shares = split.shares.map(one => [one.variant, one === share ? weight : split.total - weight])
  return { ...flag, targeting: { fractional: 'by' in split ? [split.by, ...shares] : shares } }
}
