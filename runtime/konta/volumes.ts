import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import type { VolumeDefinition } from './attachments.ts'
import { withoutTag } from './storage-record.ts'

export interface ObservedVolume extends VolumeDefinition {
  readonly mountpoint: string
  /** Undefined if Compose did not create the volume. */
  readonly project: string | undefined
}

export type Volumes = ReadonlyMap<string, ObservedVolume>

interface Inspected {
  readonly Name: string
  readonly Driver: string
  readonly Mountpoint: string
  readonly Options: Readonly<Record<string, string>> | null
  readonly Labels: Readonly<Record<string, string>> | null
}

/** Returns those of the volumes that exist. Throws if Docker fails, because that must not look like missing data. */
export async function inspectVolumes(names: readonly string[]): Promise<Volumes> {
  if (names.length === 0) return new Map()
  const result = await runCommand('docker', ['volume', 'inspect', '--', ...new Set(names)])
  if (result.code !== 0 && !/no such volume/i.test(result.stderr))
    throw new KonorError('KONOR_APPS_ENGINE', `docker is not responding: ${reasonOf(result)}`)
  const found = (JSON.parse(result.stdout || '[]') as readonly Inspected[]).map(one => ({
    name: one.Name,
    driver: one.Driver,
    driver_opts: one.Options ?? {},
    mountpoint: one.Mountpoint,
    project: one.Labels?.['com.docker.compose.project'],
  }))
  return new Map(found.map(one => [one.name, one]))
}

/** Whether the engine mounts a volume's `subpath`. Before API 1.45 (Docker 26), it mounts the whole volume. */
export async function mountsSubpaths(): Promise<boolean> {
  const result = await runCommand('docker', ['version', '--format={{.Server.APIVersion}}'])
  if (result.code !== 0)
    throw new KonorError('KONOR_APPS_ENGINE', `docker is not responding: ${reasonOf(result)}`)
  return result.stdout.trim().localeCompare('1.45', 'en', { numeric: true }) >= 0
}

export async function projectHasVolumes(project: string): Promise<boolean> {
  const filter = `--filter=label=com.docker.compose.project=${project}`
  return (await runCommand('docker', ['volume', 'ls', '--quiet', filter])).stdout.trim() !== ''
}

/** Returns the newest local image that has this name with any tag. */
export async function anyTagOf(image: string): Promise<string | undefined> {
  const { stdout } = await runCommand('docker', ['image', 'ls', '--quiet', '--', withoutTag(image)])
  return stdout.split('\n').find(id => id !== '')
}

/** Returns the paths that a local image declares with `VOLUME`. */
export async function imageVolumesOf(image: string): Promise<readonly string[]> {
  const { stdout } = await runCommand('docker', [
    'image',
    'inspect',
    '--format={{json .Config}}',
    '--',
    image,
  ])
  const config = JSON.parse(stdout.trim() || 'null') as { readonly Volumes?: object | null } | null
  return Object.keys(config?.Volumes ?? {}).map(path => path.replace(/(?<=.)\/+$/, ''))
}
