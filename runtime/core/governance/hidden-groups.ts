import { groupAddress } from '../../../actors/domain/addresses.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Reader } from './vocabulary.ts'

type DifferingVersions = {
  readonly path: string
  readonly running?: readonly { readonly version: number; readonly groups: readonly string[] }[]
  readonly job?: string
}

/** Removes the groups that a caller may not list from `KONOR_ENGINE_VERSIONS_DIFFER`. Other errors stay as they are. */
export function withoutHiddenGroups(error: KonorError, readerOfCaller: () => Reader): KonorError {
  if (error.code !== 'KONOR_ENGINE_VERSIONS_DIFFER') return error
  const reader = readerOfCaller()
  const isListed = (group: string): boolean => reader.mayList(groupAddress(group))
  const { path, running: all = [], job } = error.details as DifferingVersions
  if (all.every(({ groups }) => groups.every(isListed))) return error
  const running = all.map(({ version, groups }) => ({ version, groups: groups.filter(isListed) }))
  const versions = running.map(
    ({ version, groups }) => `version ${version} in ${groups.join(', ') || 'groups that you cannot view'}`,
  )
  const cause = job === undefined ? '' : `, because job ${job} reached only some of them`
  const message = `groups run different values of ${path} (${versions.join(' and ')})${cause}`
  return new KonorError(error.code, message, {
    details: { ...error.details, running },
    ...(error.help !== undefined && { help: error.help }),
  })
}
