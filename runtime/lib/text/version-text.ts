const VERSIONS_NAMED_MAX = 5

/** Describes what a group runs of a path. With `plus`, even an empty one, it does not run exactly `version`. */
export function versionText(version: number, plus?: readonly number[]): string {
  if (plus === undefined) return `version ${version}`
  if (plus.length === 0) return `part of version ${version}`
  const later =
    plus.length > VERSIONS_NAMED_MAX
      ? `${plus.length} later versions`
      : `${plus.length === 1 ? 'version' : 'versions'} ${plus.join(', ')}`
  return `version ${version} plus changes from ${later}`
}
