/** How the version of an agent stands to that of central. */
export type VersionSkew = 'behind' | 'ahead' | 'differs'

const RELEASE = /^(\d+)\.(\d+)\.(\d+)(?:$|[-+])/

/**
 * Undefined for the same version, and for an agent that has not told its own. Only release numbers have an order: of
 * two builds with the same numbers it is known that they differ, and no more.
 */
export function versionSkew(agent: string, central: string): VersionSkew | undefined {
  if (agent === '' || agent === central) return undefined
  const [own, other] = [agent, central].map(version => RELEASE.exec(version)?.slice(1).map(Number))
  if (own === undefined || other === undefined) return 'differs'
  const step = own.map((number, place) => number - (other[place] ?? 0)).find(apart => apart !== 0)
  if (step === undefined) return 'differs'
  return step < 0 ? 'behind' : 'ahead'
}
