import {
  mkdir,
  readdir,
  readFile,
  readlink,
  realpath,
  rename,
  rm,
  rmdir,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { folderNameOf, type GitSource, treeOf } from './git-source.ts'
import { layeredEnv } from './env-file.ts'
import { digestOf, LIST, markOf, setModes, walk, writeOwnFile } from './folder-files.ts'
import { dropSecrets, decryptSecrets } from './decrypt-secrets.ts'
import { findHostEnvFiles, findServerFiles, linkServerFiles, type ServerFiles } from './server-files.ts'
import type { KontaState } from './state.ts'

/** Suffix of the file, next to a release, that stores its `Origin`. */
const ORIGIN = '.origin.json'
/** Matches the temporary name of a release that is being written, and its Git index. */
const DRAFT = /^[0-9a-f]{16}(-[0-9a-f]{12})?(-preview)?\.draft(\.index)?$/

export interface WantedRelease {
  /** Undefined for an application that left its repository. Only releases on disk can then run. */
  readonly source: GitSource | undefined
  readonly app: string
  readonly content: string
  /** The files from its group. Needed only for new content. */
  readonly files?: Readonly<Record<string, string>> | undefined
}

/** Metadata of a written release. */
interface Origin {
  /** The application's folder within the release. */
  readonly app: string
  /**
   * The decrypted `.env` from Git. An older konta did not store it, so the server's file replaces it in such a
   * release.
   */
  readonly env?: string
  /** The `.env` as konta last wrote it. The application may have overwritten it since. */
  readonly written?: string
  /** The digest of each file from Git. An older konta did not store them. */
  readonly digests?: Readonly<Record<string, string | undefined>>
  /** The files that are symlinks to the server's shared folder. */
  readonly linked?: ServerFiles
  /** Each `env_file` with an absolute path, as of the last start. An older konta did not store them. */
  readonly hostFiles?: ServerFiles
}

/** The pending writes for the `.env` in `folder`. */
interface EnvChange {
  readonly folder: string
  readonly env?: { readonly text: string; readonly mode: number }
  readonly origin?: Origin
}

/**
 * Stores one folder per content ID of each application. Unchanged content keeps its folder, so containers that mount
 * its files are not recreated.
 */
export class Releases {
  readonly #dataDir: string
  readonly #ageKeyFile: string | undefined

  constructor(dataDir: string, ageKeyFile?: string) {
    this.#dataDir = dataDir
    this.#ageKeyFile = ageKeyFile
  }

  /** Returns an application's folder in a release. The release is created atomically, with its secrets decrypted. */
  async folderOf(wanted: WantedRelease): Promise<string> {
    const { app, content } = wanted
    const release = this.#releaseOf(app, content)
    if (!(await exists(release))) await this.#write(release, wanted)
    return this.#addServerFiles(app, release)
  }

  /**
   * Calls `use` with a temporary copy of a release, so that no file of a running application changes. With `orStored`,
   * it gets the release itself if Git cannot supply a copy.
   */
  async withPreview<Result>(
    wanted: WantedRelease,
    use: (folder: string, release: string) => Promise<Result>,
    orStored = false,
  ): Promise<Result> {
    const stored = this.#releaseOf(wanted.app, wanted.content)
    const release = `${stored}-preview`
    await removeRelease(release)
    try {
      try {
        await this.#write(release, wanted)
      } catch (thrown) {
        if (!orStored || !(await exists(stored))) throw thrown
        return await use(join(stored, (await originOf(stored)).app), stored)
      }
      return await use(await this.#addServerFiles(wanted.app, release), release)
    } finally {
      await removeRelease(release)
      // These folders stay if they have other releases.
      for (const parent of [dirname(release), dirname(dirname(release))])
        await rmdir(parent).catch(() => undefined)
    }
  }

  /**
   * Adds the digests that an older konta did not store. They come from Git, because containers may have changed the
   * files.
   */
  async addDigests(wanted: WantedRelease): Promise<void> {
    const release = this.#releaseOf(wanted.app, wanted.content)
    const origin = await originOf(release)
    if (origin.digests !== undefined) return
    const { digests = {} } = await this.withPreview(wanted, (_, copy) => originOf(copy))
    await writeOrigin(release, { ...origin, digests })
  }

  async #addServerFiles(app: string, release: string): Promise<string> {
    const { folder, env, origin } = await this.#envOf(app, release)
    if (env !== undefined) await writeOwnFile(join(folder, '.env'), env.text, env.mode)
    if (origin !== undefined) await writeOrigin(release, origin)
    const shared = join(this.#dataDir, 'shared', app)
    const [known, linked] = [await originOf(release), await findServerFiles(folder, shared)]
    await linkServerFiles(folder, shared, linked, known.linked ?? {})
    const hostFiles = await findHostEnvFiles(folder)
    if (!isDeepStrictEqual([linked, hostFiles], [known.linked ?? {}, known.hostFiles]))
      await writeOrigin(release, { ...known, linked, hostFiles })
    return folder
  }

  #releaseOf(app: string, content: string): string {
    return join(this.#dataDir, 'releases', app, folderNameOf(content))
  }

  async #write(release: string, { source, content, files }: WantedRelease): Promise<void> {
    if (source === undefined || (files === undefined && treeOf(content) !== content))
      throw new KonorError('KONOR_APPS_FAILED', `${release} is missing and cannot be recreated`)
    const draft = `${release}.draft`
    await rm(draft, { recursive: true, force: true })
    // Only the owner may enter this folder. Inside it, containers must be able to read their files as any user.
    await mkdir(join(this.#dataDir, 'releases'), { recursive: true, mode: 0o700 })
    await mkdir(draft, { recursive: true })
    const { app, open, choices = [] } = await source.write(treeOf(content), draft)
    for (const path of open)
      if (await exists(join(draft, path))) await decryptSecrets(join(draft, path), this.#ageKeyFile)
    for (const path of choices) if (await exists(join(draft, path))) await dropSecrets(join(draft, path))
    for (const [name, text] of Object.entries(files ?? {})) await writeOwnFile(join(draft, app, name), text)
    await setModes(draft)
    const env = (await readTextWithin(draft, join(app, '.env'))) ?? ''
    const marks = await filesIn(draft)
    const digests: Record<string, string | undefined> = {}
    for (const path of Object.keys(marks)) digests[path] = await digestOf(join(draft, path))
    await writeOrigin(release, { app, env, written: env, digests, linked: {} })
    await writeFile(`${release}${LIST}`, JSON.stringify(marks))
    await rename(draft, release)
  }

  /**
   * Computes the `.env` that a release needs: Git's file, overlaid by the server's own, which outlives every release.
   * A `.env` that the application wrote stays until either source changes.
   */
  async #envOf(app: string, release: string): Promise<EnvChange> {
    const origin = await originOf(release)
    const folder = join(release, origin.app)
    const file = join(this.#dataDir, 'shared', app, '.env')
    const own = (await exists(file)) ? await readFile(file, 'utf8') : undefined
    if (own === undefined && origin.env === undefined) return { folder }
    const text = layeredEnv(origin.env ?? '', own ?? '')
    const used = await readTextWithin(release, join(origin.app, '.env'))
    if (used !== undefined && text === origin.written) return { folder }
    const known = { folder, origin: { ...origin, written: text } }
    if (text === (used ?? (own === undefined ? '' : undefined))) return known
    return { ...known, env: { text, mode: own === undefined ? 0o644 : (await stat(file)).mode & 0o777 } }
  }

  /** Returns the applications whose server-side `.env` or linked files have changed since their release started. */
  async appsWithChangedEnv({ apps }: KontaState): Promise<readonly string[]> {
    const found: string[] = []
    for (const [app, { good, pin }] of Object.entries(apps)) {
      const release = pin ?? good
      if (release === null) continue
      const root = this.#releaseOf(app, release.content)
      const { folder, env } = await this.#envOf(app, root)
      const files = await findServerFiles(folder, join(this.#dataDir, 'shared', app))
      // An older konta linked no files, and an upgrade must not restart its applications.
      const { linked = files, hostFiles } = await originOf(root)
      const isHostSame =
        hostFiles === undefined || isDeepStrictEqual(await findHostEnvFiles(folder), hostFiles)
      if (env !== undefined || !isDeepStrictEqual(files, linked) || !isHostSame) found.push(app)
    }
    return found
  }

  /**
   * Points `current` at the last good release of every application. The switch is an atomic rename, so `current` is
   * never missing.
   */
  async switchCurrent({ apps }: KontaState): Promise<void> {
    const views = join(this.#dataDir, 'views')
    const links: (readonly [string, string])[] = []
    for (const [app, { good, pin }] of Object.entries(apps)) {
      const content = (pin ?? good)?.content
      if (content === undefined) continue
      const origin = await originOf(this.#releaseOf(app, content))
      links.push([app, join('..', '..', 'releases', app, folderNameOf(content), origin.app)])
    }
    if (await hasLinks(join(this.#dataDir, 'current'), links)) return
    const name = String(Date.now())
    const view = join(views, name)
    await mkdir(view, { recursive: true })
    for (const [app, target] of links) await symlink(target, join(view, app))
    const draft = join(this.#dataDir, 'current.draft')
    await rm(draft, { force: true })
    await symlink(join('views', name), draft)
    await rename(draft, join(this.#dataDir, 'current'))
    for (const other of await readdir(views))
      if (other !== name) await rm(join(views, other), { recursive: true, force: true })
  }

  /** Garbage-collects releases that are not referenced, not mounted by a container and not written to. */
  async collect({ apps }: KontaState, mounts: readonly string[]): Promise<void> {
    const root = join(this.#dataDir, 'releases')
    if (!(await exists(root))) return
    for (const entry of await readdir(root, { withFileTypes: true })) {
      if (!entry.isDirectory()) continue
      const app = entry.name
      const { good = null, pin = null, again, history = [] } = apps[app] ?? {}
      // A refusal may ask the user to move data into the release that awaits a retry.
      const named = [good, pin, again, ...history.map(({ release }) => release)].map(one =>
        one ? folderNameOf(one.content) : undefined,
      )
      const names = await readdir(join(root, app))
      for (const release of names) {
        // Anything else, such as data that a user mounted there, is not ours.
        if (!names.includes(`${release}${LIST}`) && !DRAFT.test(release)) continue
        const folder = join(root, app, release)
        const isUsed =
          named.includes(release) || mounts.some(path => path === folder || path.startsWith(`${folder}/`))
        if (isUsed || (await hasUserFiles(folder))) continue
        await removeRelease(folder)
      }
    }
  }
}

async function removeRelease(release: string): Promise<void> {
  for (const suffix of ['', '.draft', ORIGIN, LIST])
    await rm(`${release}${suffix}`, { recursive: true, force: true })
}

export async function originOf(release: string): Promise<Origin> {
  const file = `${release}${ORIGIN}`
  return (await exists(file)) ? (JSON.parse(await readFile(file, 'utf8')) as Origin) : { app: '' }
}

/** Writes by atomic rename, because a partial file would break every sync. */
async function writeOrigin(release: string, origin: Origin): Promise<void> {
  const file = `${release}${ORIGIN}`
  await writeOwnFile(`${file}.draft`, JSON.stringify(origin), 0o600)
  await rename(`${file}.draft`, file)
}

/** Returns the text of a file in a release. Undefined if it is missing or a symlink points outside the release. */
async function readTextWithin(release: string, path: string): Promise<string | undefined> {
  const real = await realpath(join(release, path)).catch(() => undefined)
  if (real?.startsWith(`${await realpath(release)}/`) !== true) return undefined
  return (await stat(real)).isFile() ? readFile(real, 'utf8') : undefined
}

async function hasLinks(view: string, links: readonly (readonly [string, string])[]): Promise<boolean> {
  try {
    const names = await readdir(view)
    const found = await Promise.all(links.map(([app]) => readlink(join(view, app))))
    return names.length === links.length && found.every((target, index) => target === links[index]?.[1])
  } catch {
    return false
  }
}

/** Whether a release has files that konta did not write. They belong to users and must not be deleted. */
async function hasUserFiles(folder: string): Promise<boolean> {
  // An unfinished draft has no file list and was never mounted.
  if (!(await exists(`${folder}${LIST}`))) return false
  const before = JSON.parse(await readFile(`${folder}${LIST}`, 'utf8')) as Awaited<ReturnType<typeof filesIn>>
  const { app, written, linked = {} } = await originOf(folder)
  const env = join(app, '.env')
  if (written !== undefined && ((await readTextWithin(folder, env)) ?? written) !== written) return true
  const managed = new Set([env, ...Object.keys(linked).map(name => join(app, name))])
  return Object.entries(await filesIn(folder)).some(
    ([path, mark]) => !managed.has(path) && before[path] !== mark,
  )
}

/** Returns each file's size and modification time. */
async function filesIn(folder: string): Promise<Readonly<Record<string, string>>> {
  const marks: Record<string, string> = {}
  for await (const [path, stats] of walk(folder))
    if (!stats.isDirectory()) marks[relative(folder, path)] = markOf(stats)
  return marks
}

async function exists(path: string): Promise<boolean> {
  try {
    await stat(path)
    return true
  } catch {
    return false
  }
}
