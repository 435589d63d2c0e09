import {
  mkdir,
  readdir,
  readFile,
  readlink,
  realpath,
  rename,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { join, relative } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { folderNameOf, type GitSource, treeOf } from './git-source.ts'
import { layeredEnv } from './env-file.ts'
import { LIST, setModes, walk, writeOwnFile } from './folder-files.ts'
import { dropSecrets, openSecrets } from './open-secrets.ts'
import type { KontaState } from './state.ts'

/** Ends the name of the file, beside a release, that has its `Origin`. */
const ORIGIN = '.origin.json'
/** As a release is named while it is written, and the index that Git has for it. */
const DRAFT = /^[0-9a-f]{16}(-[0-9a-f]{12})?\.draft(\.index)?$/

export interface WantedRelease {
  /** Undefined for an application that its repository has no more: only what is here can run. */
  readonly source: GitSource | undefined
  readonly app: string
  readonly content: string
  /** What its group gave it; only needed for content that is new. */
  readonly files?: Readonly<Record<string, string>> | undefined
}

/** What has to be known of a release after it is written. */
interface Origin {
  /** The folder of the application in it. */
  readonly app: string
  /** The `.env` that Git has, opened. An older konta kept none: the server's takes its place in such a release. */
  readonly env?: string
  /** The `.env` as konta last wrote it: the application may have written another since. */
  readonly written?: string
}

/** What has to be written for the `.env` in `folder`. */
interface EnvChange {
  readonly folder: string
  readonly env?: { readonly text: string; readonly mode: number }
  readonly origin?: Origin
}

/**
 * One folder for each content of each application. What did not change keeps its folder, so that containers which mount
 * files from it are left alone.
 */
export class Releases {
  readonly #dataDir: string
  readonly #ageKeyFile: string | undefined

  constructor(dataDir: string, ageKeyFile?: string) {
    this.#dataDir = dataDir
    this.#ageKeyFile = ageKeyFile
  }

  /** The folder of an application in a release. That appears whole, with its secrets open, or not at all. */
  async folderOf(wanted: WantedRelease): Promise<string> {
    const { app, content } = wanted
    const release = this.#releaseOf(app, content)
    if (!(await exists(release))) await this.#write(release, wanted)
    const { folder, env, origin } = await this.#envOf(app, release)
    if (env !== undefined) await writeOwnFile(join(folder, '.env'), env.text, env.mode)
    if (origin !== undefined) await writeOrigin(release, origin)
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
    // Nobody else may come in; within, a container reads its files whatever user it runs as.
    await mkdir(join(this.#dataDir, 'releases'), { recursive: true, mode: 0o700 })
    await mkdir(draft, { recursive: true })
    const { app, open, choices = [] } = await source.write(treeOf(content), draft)
    for (const path of open)
      if (await exists(join(draft, path))) await openSecrets(join(draft, path), this.#ageKeyFile)
    for (const path of choices) if (await exists(join(draft, path))) await dropSecrets(join(draft, path))
    for (const [name, text] of Object.entries(files ?? {})) await writeOwnFile(join(draft, app, name), text)
    await setModes(draft)
    const env = (await textWithin(draft, join(app, '.env'))) ?? ''
    await writeOrigin(release, { app, env, written: env })
    await writeFile(`${release}${LIST}`, JSON.stringify(await filesIn(draft)))
    await rename(draft, release)
  }

  /**
   * The `.env` that a release should have, unless it has it: that of Git, below the one that people keep on the server
   * alone, which outlives every release. One that the application wrote stays until either of them changes.
   */
  async #envOf(app: string, release: string): Promise<EnvChange> {
    const origin = await originOf(release)
    const folder = join(release, origin.app)
    const file = join(this.#dataDir, 'shared', app, '.env')
    const own = (await exists(file)) ? await readFile(file, 'utf8') : undefined
    if (own === undefined && origin.env === undefined) return { folder }
    const text = layeredEnv(origin.env ?? '', own ?? '')
    const used = await textWithin(release, join(origin.app, '.env'))
    if (used !== undefined && text === origin.written) return { folder }
    const known = { folder, origin: { ...origin, written: text } }
    if (text === (used ?? (own === undefined ? '' : undefined))) return known
    return { ...known, env: { text, mode: own === undefined ? 0o644 : (await stat(file)).mode & 0o777 } }
  }

  /** Applications whose own file is not the one that their release was brought up with. */
  async renewed({ apps }: KontaState): Promise<readonly string[]> {
    const found: string[] = []
    for (const [app, { good, pin }] of Object.entries(apps)) {
      const release = pin ?? good
      if (release === null) continue
      if ((await this.#envOf(app, this.#releaseOf(app, release.content))).env !== undefined) found.push(app)
    }
    return found
  }

  /** `current` has every application in its last good release; it changes by a rename, so it is never missing. */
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

  /** Removes releases that nothing names, no container has files from, and none wrote files into. */
  async collect({ apps }: KontaState, mounts: readonly string[]): Promise<void> {
    const root = join(this.#dataDir, 'releases')
    if (!(await exists(root))) return
    for (const entry of await readdir(root, { withFileTypes: true })) {
      if (!entry.isDirectory()) continue
      const app = entry.name
      const { good = null, pin = null, history = [] } = apps[app] ?? {}
      const named = [good, pin, ...history.map(({ release }) => release)].map(one =>
        one ? folderNameOf(one.content) : undefined,
      )
      const names = await readdir(join(root, app))
      for (const release of names) {
        // Whatever else is there, such as the data of somebody who mounted it, is not ours.
        if (!names.includes(`${release}${LIST}`) && !DRAFT.test(release)) continue
        const folder = join(root, app, release)
        const isUsed =
          named.includes(release) || mounts.some(path => path === folder || path.startsWith(`${folder}/`))
        if (isUsed || (await isWrittenTo(folder))) continue
        for (const path of [folder, `${folder}${ORIGIN}`, `${folder}${LIST}`])
          await rm(path, { recursive: true, force: true })
      }
    }
  }
}

async function originOf(release: string): Promise<Origin> {
  const file = `${release}${ORIGIN}`
  return (await exists(file)) ? (JSON.parse(await readFile(file, 'utf8')) as Origin) : { app: '' }
}

/** By a rename, since half of such a file would stop every pass. */
async function writeOrigin(release: string, origin: Origin): Promise<void> {
  const file = `${release}${ORIGIN}`
  await writeOwnFile(`${file}.draft`, JSON.stringify(origin), 0o600)
  await rename(`${file}.draft`, file)
}

/** The text of a file in a release; undefined where there is none, or a link leads out of the release. */
async function textWithin(release: string, path: string): Promise<string | undefined> {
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

/** Whether something is in a release that konta did not put there: it belongs to people, who may miss it. */
async function isWrittenTo(folder: string): Promise<boolean> {
  // A draft that was never finished has no list, and was never mounted.
  if (!(await exists(`${folder}${LIST}`))) return false
  const before = JSON.parse(await readFile(`${folder}${LIST}`, 'utf8')) as Awaited<ReturnType<typeof filesIn>>
  const { app, written } = await originOf(folder)
  const env = join(app, '.env')
  if (written !== undefined && ((await textWithin(folder, env)) ?? written) !== written) return true
  return Object.entries(await filesIn(folder)).some(([path, mark]) => path !== env && before[path] !== mark)
}

/** Each file with its size and when it was written. */
async function filesIn(folder: string): Promise<Readonly<Record<string, string>>> {
  const marks: Record<string, string> = {}
  for await (const [path, stats] of walk(folder))
    if (!stats.isDirectory()) marks[relative(folder, path)] = `${stats.size} ${stats.mtimeMs}`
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
