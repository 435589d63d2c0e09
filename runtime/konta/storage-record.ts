import { mkdir, readdir, readFile, stat } from 'node:fs/promises'
import { basename, join, posix } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { isWithin } from './folder-files.ts'
import { writeAtomically } from './state-file.ts'

const RETIRED_MAX = 100

export interface Mount {
  readonly service: string
  /** The name of the service's image, without its tag. */
  readonly image: string
  readonly target: string
  readonly kind: 'bind' | 'volume' | 'anonymous'
  /** A path, or the result of `volumeSource`. Empty for an anonymous volume that Docker has yet to create. */
  readonly source: string
  readonly isWritable: boolean
  /** A healthy release has taken its place, with the data or with the user's consent. */
  readonly isReplaced?: boolean
  /** Set for an anonymous volume that the Compose file does not list. An older konta did not record it. */
  readonly origin?: 'image' | 'earlier-image'
  /** The folder of the server that a volume binds with its `driver_opts`. */
  readonly device?: string
  /** Identifies the folder of the server in which konta last saw the data. */
  readonly inode?: string
  /** Identifies the oldest entry of a folder that the service filled in place of that one. */
  readonly standIn?: string
}

/** Storage, and its replacement in a release that has not become healthy. */
export interface Move {
  readonly old: Mount
  readonly next: Mount
  /** Whether there was data to move. */
  readonly hadData: boolean
}

/** Where an application's data is. Like the data, the record outlives the containers and the application. */
export interface StorageRecord {
  readonly project?: string
  /** The mounts of the last healthy release, or of the containers that konta first found. */
  readonly mounts: readonly Mount[]
  /** The program that each of those services runs. An older konta did not record it. */
  readonly services?: Readonly<Record<string, string>>
  /** Mounts that unfinished deployments may have moved written files to. */
  readonly pending?: readonly Mount[]
  /** Where the user may have moved data to, newest first. */
  readonly moves?: readonly Move[]
  /** The anonymous volumes and writable mounts that no service has now, newest first. A service may return. */
  readonly retired?: readonly Mount[]
  /** Applications that left the repository when this one appeared. It may be one of them under a new name. */
  readonly predecessors?: readonly string[]
  /** The storage of other applications that the user has chosen to start this one without, newest first. */
  readonly declined?: readonly string[]
}

export async function readStorage(dataDir: string, app: string): Promise<StorageRecord> {
  const file = join(dataDir, 'storage', `${app}.json`)
  try {
    const record = JSON.parse(await readFile(file, 'utf8')) as StorageRecord
    if (!Array.isArray(record.mounts)) throw new TypeError('it has no list of mounts')
    return record
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return { mounts: [] }
    const message = `cannot read ${file}: restore it, or remove it to make konta forget the data that no container of ${app} mounts`
    throw new KonorError('KONOR_APPS_FAILED', message, { cause })
  }
}

export async function writeStorage(dataDir: string, app: string, record: StorageRecord): Promise<void> {
  await mkdir(join(dataDir, 'storage'), { recursive: true, mode: 0o700 })
  await writeAtomically(join(dataDir, 'storage', `${app}.json`), `${JSON.stringify(record, null, 2)}\n`)
}

/** Returns the applications that have a record, the most recently written first. */
export async function recordedApps(dataDir: string): Promise<readonly string[]> {
  const folder = join(dataDir, 'storage')
  const files = await readdir(folder).catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code === 'ENOENT') return []
    throw thrown
  })
  const found: (readonly [string, number])[] = []
  for (const file of files.filter(name => name.endsWith('.json')))
    found.push([basename(file, '.json'), (await stat(join(folder, file))).mtimeMs])
  return found.sort(([, a], [, b]) => b - a).map(([app]) => app)
}

/** Returns the record after a release became healthy with these mounts. */
export function settledStorage(before: StorageRecord, mounts: readonly Mount[]): StorageRecord {
  const mayHoldData = (old: Mount) =>
    old.kind === 'anonymous' ||
    (old.isWritable && !mounts.some(one => one.kind === old.kind && isSameSlot(one, old)))
  // Another service, such as a backup, may mount the data until its own service returns.
  const isInUse = (old: Mount) =>
    mounts.some(one => one.source === old.source && (one.service === old.service || old.isReplaced === true))
  const retired = [...before.mounts, ...(before.retired ?? [])].filter(
    old => mayHoldData(old) && !isInUse(old),
  )
  const declined = (before.declined ?? []).filter(source => mounts.every(one => one.source !== source))
  return {
    ...before,
    mounts,
    declined,
    pending: [],
    moves: (before.moves ?? []).filter(({ next }) => mounts.every(one => one.source !== next.source)),
    predecessors: [],
    retired: retired.slice(0, RETIRED_MAX),
  }
}

/** Marks the record's mounts that a healthy release has replaced, so that they hold up no later one. */
export function withReplaced(record: StorageRecord, replaced: readonly Mount[]): StorageRecord {
  const mark = (old: Mount): Mount =>
    replaced.some(one => isSameSlot(one, old) && one.source === old.source)
      ? { ...old, isReplaced: true }
      : old
  return { ...record, mounts: record.mounts.map(mark), retired: (record.retired ?? []).map(mark) }
}

/** Records a confirmation at once, because the first start may fail until another application has left. */
export function withDeclined(record: StorageRecord, sources: readonly string[]): StorageRecord {
  if (sources.length === 0) return record
  return { ...record, declined: [...new Set([...sources, ...(record.declined ?? [])])].slice(0, RETIRED_MAX) }
}

/** Returns the retired mounts whose place nothing has taken. */
export function retiredOf({ mounts, retired = [] }: StorageRecord): readonly Mount[] {
  return retired.filter(old => old.isReplaced !== true && !mounts.some(one => isSameSlot(one, old)))
}

export function isSameSlot(one: Mount, other: Mount): boolean {
  return one.service === other.service && one.target === other.target
}

/** Returns the innermost mount of a service that contains a path. */
export function mountAt(service: string, path: string, mounts: readonly Mount[]): Mount | undefined {
  const around = mounts.filter(one => one.service === service && isWithin(one.target, path))
  return around.sort((a, b) => b.target.length - a.target.length)[0]
}

export function slotOf({ service, target }: Mount): string {
  return `${service}:${target}`
}

/** Identifies a volume, or one of its folders. A volume's name has no slash. */
export function volumeSource(name: string, subpath = ''): string {
  return name === '' ? '' : name + posix.resolve('/', subpath).replace(/^\/$/, '')
}

/** The inverse of `volumeSource`. */
export function volumeParts(source: string): { readonly name: string; readonly subpath: string } {
  const [name = '', ...folders] = source.split('/')
  return { name, subpath: folders.join('/') }
}

/** Whether `one` has the storage of `old`. Docker reports no `subpath` for a volume that comes from `volumes_from`. */
export function hasStorageOf(one: Mount, old: Mount): boolean {
  return old.kind === 'volume' ? isWithin(old.source, one.source) : one.source === old.source
}

export function withoutTag(image: string): string {
  return image.replace(/(:[^/@]*)?(@.*)?$/, '')
}
