import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { writeAtomically } from './state-file.ts'

const RETIRED_MAX = 100

export interface Mount {
  readonly service: string
  /** The name of the service's image, without its tag. */
  readonly image: string
  readonly target: string
  readonly kind: 'bind' | 'volume' | 'anonymous'
  /** A path or a volume's name. Empty for an anonymous volume that Docker has yet to create. */
  readonly source: string
  readonly isWritable: boolean
}

/** Where an application's data is. Like the data, the record outlives the containers and the application. */
export interface StorageRecord {
  readonly project?: string
  /** The mounts of the last healthy release, or of the containers that konta first found. */
  readonly mounts: readonly Mount[]
  /** Mounts that unfinished deployments may have moved written files to. */
  readonly pending?: readonly Mount[]
  /** The anonymous volumes and writable mounts that no service has now, newest first. A service may return. */
  readonly retired?: readonly Mount[]
  /** Applications that left the repository when this one appeared. It may be one of them under a new name. */
  readonly predecessors?: readonly string[]
}

export async function readStorage(dataDir: string, app: string): Promise<StorageRecord> {
  const file = join(dataDir, 'storage', `${app}.json`)
  try {
    return JSON.parse(await readFile(file, 'utf8')) as StorageRecord
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return { mounts: [] }
    const message = `cannot read ${file}: restore it, or remove it while the application's containers exist`
    throw new KonorError('KONOR_APPS_FAILED', message, { cause })
  }
}

export async function writeStorage(dataDir: string, app: string, record: StorageRecord): Promise<void> {
  await mkdir(join(dataDir, 'storage'), { recursive: true, mode: 0o700 })
  await writeAtomically(join(dataDir, 'storage', `${app}.json`), `${JSON.stringify(record, null, 2)}\n`)
}

/** Returns the record after a release became healthy with these mounts. */
export function settledStorage(before: StorageRecord, mounts: readonly Mount[]): StorageRecord {
  const mayHoldData = (old: Mount) =>
    old.kind === 'anonymous' ||
    (old.isWritable && !mounts.some(one => one.kind === old.kind && isSameSlot(one, old)))
  const retired = [...before.mounts, ...(before.retired ?? [])].filter(
    old => mayHoldData(old) && mounts.every(({ source }) => source !== old.source),
  )
  return { ...before, mounts, pending: [], predecessors: [], retired: retired.slice(0, RETIRED_MAX) }
}

/** Returns the writable mounts that a remaining service has lost without a replacement. */
export function droppedMounts(
  before: StorageRecord,
  mounts: readonly Mount[],
  services: readonly string[],
): readonly Mount[] {
  return before.mounts.filter(
    old =>
      old.isWritable &&
      services.includes(old.service) &&
      !mounts.some(one => isSameSlot(one, old) || (one.service === old.service && one.source === old.source)),
  )
}

export function isSameSlot(one: Mount, other: Mount): boolean {
  return one.service === other.service && one.target === other.target
}

export function withoutTag(image: string): string {
  return image.replace(/(:[^/@]*)?(@.*)?$/, '')
}
