/** The only key of an entry that is a feature flag: `{ $flag: DEFINITION }`. */
export const FLAG_KEY = '$flag'

export type Fields = Readonly<Record<string, unknown>>

/** A flag in flagd's format. */
export interface Flag {
  readonly state: 'ENABLED' | 'DISABLED'
  readonly variants: Fields
  /** With null, programs use the default in their code. */
  readonly defaultVariant?: string | null
  readonly targeting?: Fields
  readonly metadata?: Fields
}

export const FLAG_FIELDS: readonly string[] = ['state', 'variants', 'defaultVariant', 'targeting', 'metadata']

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Whether an entry's value is meant as a flag. It may be invalid. */
export function isFlagEntry(value: unknown): value is Fields {
  return isFields(value) && Object.hasOwn(value, FLAG_KEY)
}

/** Returns the definition in an entry's value, if it has the shape of a flag. The targeting may still be invalid. */
export function flagIn(value: unknown): Flag | undefined {
  const flag = isFlagEntry(value) && Object.keys(value).length === 1 ? value[FLAG_KEY] : undefined
  if (!isFields(flag)) return undefined
  const { state, variants, defaultVariant = null, targeting = {} } = flag
  const fits =
    (state === 'ENABLED' || state === 'DISABLED') &&
    (defaultVariant === null || typeof defaultVariant === 'string') &&
    isFields(variants) &&
    isFields(targeting) &&
    Object.keys(flag).every(field => FLAG_FIELDS.includes(field))
  return fits ? (flag as unknown as Flag) : undefined
}

export function hasTargeting({ targeting = {} }: Flag): boolean {
  return Object.keys(targeting).length > 0
}
