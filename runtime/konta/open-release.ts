// Reads a release's Compose file, and finds the project, the containers and the storage that belong to it.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { appFailedError } from '../lib/git/commit-files.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import {
  composeCallOf,
  dockerVariablesOr,
  largestAcceptedSubset,
  otherVariables,
  withoutFiles,
} from './compose-call.ts'
import { contentFilesOf, parseModel, variablesOf } from './compose-model.ts'
import { composeWarnings } from './compose-warnings.ts'
import { envErrorIn } from './env-file.ts'
import { isWithin } from './folder-files.ts'
import { leaveListOf } from './leave-list.ts'
import { PASS_MARK } from './leftovers.ts'
import { checkNetworks, networkInUseProblem, type NetworkUser } from './networks.ts'
import {
  foreignContainerProblem,
  isOurService,
  type ObservedContainer,
  type Owner,
  projectContainers,
} from './observed-containers.ts'
import { otherApps } from './other-apps.ts'
import { programsOf } from './plan-storage.ts'
import { missingFileProblem, strandedFilesProblem } from './server-files.ts'
import type { RunCompose } from './start-services.ts'
import { readStorage, type StorageRecord, writeStorage } from './storage-record.ts'
import type { StorageRequest } from './storage-request.ts'
import { projectHasVolumes } from './volumes.ts'

const MISSING_ENV_FILE = /env file (\/.*?) not found/

const NO_COMPOSE =
  '`docker compose version` fails for the user that runs konta: install the Compose plugin for all users'

/** What a sync knows beyond the release. */
export interface Situation {
  /** The applications that have had a healthy release. */
  readonly deployed: readonly string[]
  /** Those of them that their repository no longer has. */
  readonly leaving: readonly string[]
  /** The applications whose content in the repository has yet to become healthy. */
  readonly changing: readonly string[]
  /** Runs `read` on a temporary copy of that content. */
  readonly preview: <Result>(app: string, read: (folder: string) => Promise<Result>) => Promise<Result>
  /** Starts services on empty storage even if their data exists elsewhere. */
  readonly allowEmpty?: boolean
  /** Whether the user has asked for an earlier release. */
  readonly isPinned?: boolean
  readonly warn: (text: string) => void
}

export interface OpenRequest extends Situation {
  readonly app: string
  readonly folder: string
  /** Whether the release has run before. */
  readonly isRestore?: boolean
  /** Whether it returns automatically after another one failed. */
  readonly isRollback?: boolean
}

/** A release whose Compose file is valid, with what exists of its project. */
export interface Opened extends Omit<StorageRequest, 'images'> {
  readonly call: RunCompose
  /** Another application that runs in the same project. */
  readonly rival: string | undefined
  /** A container on a changed network, whose application may leave that network in the same sync. */
  readonly networkUser: (NetworkUser & { readonly app: string }) | undefined
}

/** Reads a release, chooses its project and records where its data is. Throws if the release cannot start. */
export async function openRelease(owner: Owner, request: OpenRequest, isDryRun: boolean): Promise<Opened> {
  const { app, folder, deployed, leaving, changing, warn, isRestore = false, allowEmpty = false } = request
  const { dataDir } = owner
  const all = await listContainers(owner)
  const containers = all.filter(one => isOurService(one) && one.app === app)
  const stored = await storageOf(dataDir, app, all)
  const isNew = !deployed.includes(app)
  const names = isNew ? [...new Set([...(stored.predecessors ?? []), ...leaving])] : []
  const others = isRestore
    ? { apps: [] }
    : await otherApps({
        dataDir,
        app,
        changing,
        predecessors: names,
        staying: deployed.filter(name => !leaving.includes(name)),
        containers: all.filter(isOurService),
        recordOf: name => storageOf(dataDir, name, all),
        modelOf: (name, used) =>
          request.preview(name, async copy => (await readModel(owner, name, copy, async () => used)).model),
      })
  const { call, model, project, warnings } = await readModel(owner, app, folder, async declared => {
    const used = stored.project ?? app
    if (declared === used) return used
    // The volumes' names contain the project, so an application keeps it.
    const isFree = isNew && containers.length === 0
    if (isFree && (!(await projectHasVolumes(app)) || (await projectHasVolumes(declared)))) return declared
    const kept = isFree ? app : used
    if (!isRestore) warn(`it keeps the project ${kept} and its volumes, although its files name ${declared}`)
    return kept
  })
  if (!isRestore) for (const text of warnings) warn(text)
  const found = all.filter(one => one.project === project)
  // A stack that ran before konta shows where its data is only until the user removes its containers.
  const adopted = found.filter(one => one.kind === 'service' && one.maker === 'unknown')
  const mounts = isNew && adopted.length > 0 ? adopted.flatMap(one => one.mounts) : stored.mounts
  const record = { ...stored, project, mounts, predecessors: names }
  if (!isDryRun) await writeStorage(dataDir, app, record)
  const problem = foreignContainerProblem(app, found)
  if (problem !== undefined) throw appFailedError(problem)
  for (const file of contentFilesOf(model).filter(path => isWithin(folder, path)))
    if (!existsSync(file)) throw missingFileError(dataDir, app, folder, file)
  for (const old of isNew ? others.apps.filter(one => one.isGone) : []) {
    const isAlike = old.isPredecessor && isDeepStrictEqual(old.services, programsOf(project, model))
    if (old.project !== project && !isAlike) continue
    const shared = join(dataDir, 'shared')
    const stranded = await strandedFilesProblem(folder, join(shared, app), join(shared, old.app))
    if (stranded !== undefined) throw appFailedError(stranded)
  }
  const rival = found.find(one => isOurService(one) && one.app !== app && deployed.includes(one.app))?.app
  const own = { name: project, containers: found.map(({ id }) => id) }
  const isChange = !isRestore || request.isPinned === true
  const users = isChange ? await checkNetworks(Object.values(model.networks ?? {}), own, warn) : []
  const [networkUser] = users.map(user => {
    const holder = all.find(one => isOurService(one) && one.id === user.id)?.app ?? ''
    if (![...leaving, ...changing].includes(holder)) throw appFailedError(networkInUseProblem(user))
    return { ...user, app: holder }
  })
  const options = {
    networkUser,
    leave: leaveListOf(model),
    isNewest: !isRestore || !(request.isPinned || request.isRollback || changing.includes(app)),
    isRestore,
    allowEmpty,
    isDryRun,
    isNew,
    others,
    neighbors: all.filter(one => isOurService(one) && one.app !== app && one.status === 'running'),
    warn,
    isPinned: request.isPinned === true,
    isRollback: request.isRollback === true,
  }
  return { ...options, dataDir, app, folder, project, call, model, containers, record, rival }
}

function missingFileError(dataDir: string, app: string, folder: string, file: string): KonorError {
  return appFailedError(missingFileProblem(folder, join(dataDir, 'shared', app), file))
}

/** Returns the resolved Compose model, and a function that runs Compose with only the variables that it may see. */
async function readModel(
  { instance, dataDir }: Owner,
  app: string,
  folder: string,
  chooseProject: (declared: string) => Promise<string>,
): Promise<Pick<Opened, 'call' | 'model' | 'project'> & { readonly warnings: readonly string[] }> {
  const base = await composeCallOf(folder)
  if (base === undefined) throw appFailedError('it has no Compose file')
  let project = app
  const callWith =
    (names: readonly string[], naming = ['--project-name', project]): RunCompose =>
    (args, options) =>
      runCommand('docker', [...base.args, ...naming, ...args], {
        ...options,
        cwd: base.options.cwd,
        inherits: dockerVariablesOr(names),
        env: { ...base.options.env, [PASS_MARK]: instance },
      })
  const configWith = (names: readonly string[], naming?: string[]) =>
    callWith(names, naming)(['config', '--format', 'json'])
  let needed: readonly string[] | undefined = []
  let config = await configWith(needed)
  if (config.code !== 0) {
    needed = await neededByDocker()
    // Without the plugin, Docker reports an unknown flag, which looks like an error in the file.
    if (needed === undefined) throw appFailedError(NO_COMPOSE)
    if (needed.length > 0) config = await configWith(needed)
  }
  const unnamed = await configWith(needed, [])
  const { name: declared = app } = unnamed.code === 0 ? parseModel(unnamed.stdout) : {}
  project = await chooseProject(declared === base.defaultName ? app : declared)
  if (project !== app) config = await configWith(needed)
  if (config.code !== 0) {
    const [, missing] = MISSING_ENV_FILE.exec(config.stderr) ?? []
    if (missing !== undefined) throw missingFileError(dataDir, app, folder, missing)
    throw appFailedError(envErrorIn(config.stderr) ?? `invalid Compose file: ${reasonOf(config)}`)
  }
  const model = parseModel(config.stdout)
  // Compose itself reveals which variables it interpolates, because any of them changes the printed model.
  const [own, { stdout }] = [needed, config]
  const unused = await largestAcceptedSubset(
    otherVariables().filter(name => !variablesOf(model).includes(name)),
    async names => (await configWith([...own, ...names])).stdout === stdout,
  )
  const sources = await Promise.all(base.files.map(file => readFile(file, 'utf8')))
  const warnings = composeWarnings(config.stderr, sources.join('\n'))
  return { call: callWith([...own, ...unused]), model, project, warnings }
}

export async function listContainers(owner: Owner, project?: string): Promise<readonly ObservedContainer[]> {
  const all = await projectContainers(owner, project)
  // A container that a user started has no label with its application.
  const withApp = async (one: ObservedContainer) => {
    const [, app] = /.*\/(?:releases|current)\/([^/]+)/.exec(one.folder ?? '') ?? []
    if (one.maker !== 'hand' || app === undefined) return one
    return (await readStorage(owner.dataDir, app)).project === one.project ? { ...one, app } : one
  }
  return Promise.all(all.map(withApp))
}

/** Returns an application's record. Its containers supply what was never recorded. */
export async function storageOf(
  dataDir: string,
  app: string,
  all: readonly ObservedContainer[],
): Promise<StorageRecord> {
  const record = await readStorage(dataDir, app)
  const own = all.filter(one => isOurService(one) && one.app === app)
  // A healthy release may have no mounts, and the containers may be those of an interrupted one.
  const isRecorded = record.mounts.length > 0 || record.services !== undefined
  const mounts = isRecorded ? record.mounts : own.flatMap(one => one.mounts)
  return { ...record, mounts, ...(own[0] && { project: own[0].project }) }
}

/** Returns the variables that a `docker` wrapper needs to start Compose, or undefined if Compose never starts. */
async function neededByDocker(): Promise<readonly string[] | undefined> {
  const all = otherVariables()
  const startsWithout = async (names: readonly string[]): Promise<boolean> => {
    const inherits = dockerVariablesOr(all.filter(name => !names.includes(name)))
    return (await runCommand('docker', ['compose', 'version'], { ...withoutFiles(), inherits })).code === 0
  }
  if (!(await startsWithout([]))) return undefined
  const spare = await largestAcceptedSubset(all, startsWithout)
  return all.filter(name => !spare.includes(name))
}
