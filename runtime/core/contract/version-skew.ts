/** How an agent's version compares to central's. */
export type VersionSkew = 'behind' | 'ahead' | 'differs'

const RELEASE = /^(\d+)\.(\d+)\.(\d+)(?:$|[-+])/

/**
 * Returns undefined for the same version, or if the agent has not reported one. Only release numbers are ordered. Two
 * builds of the same release are `differs`.
 */
export function versionSkew(agent: string, central: string): VersionSkew | undefined {
  if (agent === '' || agent === central) return undefined
  const [own, other] = [agent, central].map(version => RELEASE.exec(version)?.slice(1).map(Number))
  if (own === undefined || other === undefined) return 'differs'
  const step = own.map((number, place) => number - (other[place] ?? 0)).find(apart => apart !== 0)
  if (step === undefined) return 'differs'
  return step < 0 ? 'behind' : 'ahead'
}
