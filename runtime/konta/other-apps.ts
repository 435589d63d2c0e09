// Reads where the other applications on this server have their data, and which of it they abandon.

import { type ComposeModel, servicesToRun } from './compose-model.ts'
import type { ObservedContainer } from './observed-containers.ts'
import { type Mount, recordedApps, type StorageRecord, volumeParts } from './storage-record.ts'
import { programOf } from './successors.ts'

/** Limits the search to the applications whose records were written last. */
const RECORDS_MAX = 1_000

export interface OtherApp extends StorageRecord {
  readonly app: string
  readonly project: string
  /** Whether no repository has it any more. */
  readonly isGone: boolean
  /** Whether it left the repository when the application in question appeared. */
  readonly isPredecessor: boolean
  /** Whether no service needs a recorded mount once the server matches the repositories. */
  readonly abandons: (mount: Mount) => Promise<boolean>
}

export interface OtherApps {
  readonly apps: readonly OtherApp[]
  /** Why a record is missing from `apps`. */
  readonly failure?: Error
}

export interface OtherAppsRequest {
  readonly dataDir: string
  readonly app: string
  /** The deployed applications that their repository still has. */
  readonly staying: readonly string[]
  readonly changing: readonly string[]
  readonly predecessors: readonly string[]
  /** The service containers of all applications. */
  readonly containers: readonly ObservedContainer[]
  readonly recordOf: (app: string) => Promise<StorageRecord>
  /** Reads an application's Compose file in its repository. */
  readonly modelOf: (app: string, project: string) => Promise<ComposeModel>
}

export async function otherApps(request: OtherAppsRequest): Promise<OtherApps> {
  const recorded = (await recordedApps(request.dataDir)).slice(0, RECORDS_MAX)
  const apps: OtherApp[] = []
  let failure: Error | undefined
  for (const app of new Set([...request.predecessors, ...request.staying, ...recorded]))
    try {
      if (app !== request.app) apps.push(otherApp(app, await request.recordOf(app), request))
    } catch (thrown) {
      failure = thrown as Error
    }
  return { apps, ...(failure && { failure }) }
}

function otherApp(app: string, record: StorageRecord, request: OtherAppsRequest): OtherApp {
  const { staying, changing, predecessors, containers } = request
  const { project = app } = record
  const isGone = !staying.includes(app) && !changing.includes(app)
  let wanted: Promise<ComposeModel> | undefined
  const abandons = async (old: Mount): Promise<boolean> => {
    const isRetired = !record.mounts.includes(old)
    const heirs = containers.filter(
      one => staying.includes(one.app) && (one.app !== app || (isRetired && one.service !== old.service)),
    )
    const isClaim = (one: Mount) => one.isWritable && one.source === old.source && one.image === old.image
    if (heirs.some(one => one.mounts.some(isClaim))) return false
    if (!changing.includes(app)) return isGone || isRetired
    // The order of a sync's steps must not matter. An unreadable Compose file is no evidence that the mount stays.
    wanted ??= request.modelOf(app, project).catch(() => ({}))
    return !keeps(await wanted, project, old)
  }
  return { ...record, app, project, isGone, isPredecessor: predecessors.includes(app), abandons }
}

/** Whether a Compose file still gives the storage to its service, also under a new name. */
function keeps(model: ComposeModel, project: string, old: Mount): boolean {
  const program = programOf(project, old.service, old.image)
  return Object.entries(servicesToRun(model)).some(
    ([name, { image, volumes = [], volumes_from: donors }]) => {
      const isMounted = volumes.some(({ source = '', target }) =>
        old.kind === 'volume'
          ? model.volumes?.[source]?.name === volumeParts(old.source).name
          : target === old.target,
      )
      if (name === old.service) return isMounted || old.kind !== 'volume' || donors !== undefined
      return isMounted && programOf(project, name, image) === program
    },
  )
}
