/** Omits undefined fields and empty texts, lists and maps, which a manifest treats as missing. */
export function withoutEmpty(fields: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const isSet = (value: unknown): boolean =>
    typeof value === 'number' || typeof value === 'boolean' || Object.keys(value ?? {}).length > 0
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => isSet(value)))
}
