/** Merges the modules' parts of `Control`. Each module type-checks its own part, which this cast relies on. */
export function mergeControlParts<Whole extends object>(
  parts: readonly (Partial<Whole> | undefined)[],
): Whole {
  return Object.assign({}, ...parts) as Whole
}
