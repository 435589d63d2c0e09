import { randomUUID } from 'node:crypto'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { type CommandOptions, type CommandResult, reasonOf, runCommand } from '../ports/node/run-command.ts'

/** A download may be slow, but Git tells every second how far it has come. */
const FETCH_SILENCE_MS = 5 * 60_000
const FETCH_TIMEOUT_MS = 24 * 3_600_000
const FETCH_SETTINGS = [
  // A pack appears whole or not at all, and Git tells of its progress; neither is so of single objects.
  'fetch.unpackLimit=1',
  // Tidying up forgets older commits, which `konta diff` compares with. In the background it would meet the next fetch.
  'gc.autoPackLimit=500',
  'gc.autoDetach=false',
]
/** Room for the list of a repository with two million files. */
const OUTPUT_CHARACTERS_MAX = 256 * 1024 * 1024
/** As git says it of a commit or a branch. */
const NOT_THERE = /not our ref|unadvertised object|find remote ref/
const NOT_LET_IN = /could not read (Username|Password)|Authentication failed|returned error: 40[13]/
/** The words of the host and of its hooks, and the verdict on the branch. */
const PUSH_REFUSED = /^remote: +\S.*|(?<=^ ! ).*/gm
/** What git adds, with advice, to the reason that SSH gave before. */
const ADVICE = /^fatal: Could not read from remote repository\.[^]*/m
/** Git sets these for its hooks, and a hook may call konta: they would point to another repository. */
const OF_ANOTHER_REPOSITORY =
  /^GIT_(DIR|WORK_TREE|INDEX_FILE|COMMON_DIR|NAMESPACE|QUARANTINE_PATH|\w*OBJECT_DIRECTOR\w+)$/
/** Settings of the user, such as filters and line ends, must not change what a release holds. */
const NO_SETTINGS = {
  HOME: '/dev/null',
  GIT_CONFIG_NOSYSTEM: '1',
  GIT_ATTR_NOSYSTEM: '1',
  LC_ALL: 'C',
}

type LocalOptions = Pick<CommandOptions, 'cwd' | 'env' | 'input'>

/** A branch of a repository, and how to get at it. */
export interface Remote {
  readonly url: string
  readonly branch: string
  readonly token?: string | undefined
  /** The account of the token. */
  readonly user?: string | undefined
  /** What people call the setting that has the token. */
  readonly tokenSetting?: string
  /** What talks to the host is ended when this resolves with a reason. */
  readonly stalled?: Promise<string>
}

/** The bare repository on this server that holds what was fetched of one repository and of its submodules. */
export class GitCopy {
  readonly folder: string
  readonly #settings: Remote

  constructor(folder: string, settings: Remote) {
    this.folder = folder
    this.#settings = settings
  }

  /** The newest commit of the branch, or the one that is asked for. What is here already is not fetched again. */
  async mirror(asked?: string): Promise<string> {
    const { url, branch } = this.#settings
    await this.prepare()
    const commit = asked ?? (await this.newest())
    if (await this.hasWhole(commit)) return commit
    await this.prepare(commit)
    const ref = `refs/konta/${branch}`
    // A host sends nothing that a ref of the copy says is here, so a copy that has lost files cannot be filled up.
    const hasRef = (await this.run(['show-ref', '--verify', '--quiet', ref])).code !== 1
    if (hasRef && !(await this.hasWhole(ref))) await this.renew(commit)
    await this.fetch(url, asked ?? `refs/heads/${branch}`, ref)
    // The branch may have moved on since its host was asked.
    return asked ?? (await this.read(['rev-parse', '--verify', ref])).trim()
  }

  /** Writes what a tree holds into an empty folder. */
  writeTree(tree: string, folder: string): Promise<void> {
    return this.withIndex(async env => {
      for (const args of [
        ['read-tree', tree],
        ['checkout-index', '--all', '--force'],
      ]) {
        const result = await this.run(['--work-tree', folder, ...args], { env, cwd: folder })
        if (result.code !== 0) throw sourceError(`cannot check out the files: ${reasonOf(result)}`)
      }
    })
  }

  /** Makes the copy if it is missing. It holds one kind of names, SHA-1 or SHA-256: that of `commit`. */
  async prepare(commit?: string): Promise<void> {
    const result = await this.run(['rev-parse', '--show-object-format'])
    // Without a Git that starts, nothing is known of the copy.
    if (result.code === 127) throw sourceError(reasonOf(result))
    const isOther = commit !== undefined && result.stdout.startsWith('sha256') !== (commit.length === 64)
    if (result.code !== 0 || isOther) await this.renew(commit)
  }

  /** Begins with an empty copy. */
  async renew(commit = ''): Promise<void> {
    await mkdir(dirname(this.folder), { recursive: true })
    await rm(this.folder, { recursive: true, force: true })
    const env = { GIT_DEFAULT_HASH: commit.length === 64 ? 'sha256' : 'sha1' }
    const result = await this.run(['init', '--quiet', '--bare'], { env })
    if (result.code !== 0) throw sourceError(`cannot create the local clone: ${reasonOf(result)}`)
  }

  /** Whether every file of a commit is here: a fetch that broke off may have left the commit alone. */
  async hasWhole(commit: string): Promise<boolean> {
    return (await this.run(['rev-list', '--quiet', '--objects', `${commit}^{tree}`])).code === 0
  }

  /** Fetches the newest `depth` commits, for as long as the download makes progress. */
  async fetch(url: string, from: string, ref: string, depth = 1): Promise<void> {
    await this.#sweep()
    const fetch = [
      ...FETCH_SETTINGS.flatMap(one => ['-c', one]),
      'fetch',
      '--progress',
      `--depth=${depth}`,
      '--no-tags',
    ]
    try {
      await this.remote(url, [...fetch, ...this.#uploadPack(url), '--', url, `+${from}:${ref}`])
    } catch (thrown) {
      await this.#sweep()
      throw thrown
    }
  }

  /** Moves the branch to a commit. It is never forced: the host refuses one that does not follow its newest. */
  async push(commit: string): Promise<void> {
    const { url, branch } = this.#settings
    await this.remote(url, ['push', '--no-verify', '--', url, `${commit}:refs/heads/${branch}`])
  }

  /** The newest commit of the branch, as its host tells. */
  async newest(): Promise<string> {
    const commit = await this.newestIfAny()
    if (commit === undefined) throw this.noBranch()
    return commit
  }

  noBranch(): KonorError {
    return sourceError(`${masked(this.#settings.url)} has no branch ${this.#settings.branch}`)
  }

  async newestIfAny(): Promise<string | undefined> {
    const { url, branch } = this.#settings
    const ask = ['ls-remote', ...this.#uploadPack(url), '--', url, `refs/heads/${branch}`]
    return /^([0-9a-f]{40,64})\t/.exec(await this.remote(url, ask))?.[1]
  }

  /** Whether the repository has no branch at all. */
  async isEmpty(): Promise<boolean> {
    const { url } = this.#settings
    return (await this.remote(url, ['ls-remote', '--heads', ...this.#uploadPack(url), '--', url])) === ''
  }

  /** Git distrusts a folder of another user; the settings say that this one is to be trusted with far more. */
  #uploadPack(url: string): readonly string[] {
    const isTrusted = url === this.#settings.url && isFolder(url)
    return isTrusted ? ["--upload-pack=git -c 'safe.directory=*' upload-pack"] : []
  }

  /** Removes the half downloads and the locks that a fetch leaves when it is cut off. */
  async #sweep(): Promise<void> {
    for (const place of ['', 'objects/pack', 'refs']) {
      const names = await readdir(join(this.folder, place), { recursive: place === 'refs' }).catch(() => [])
      for (const name of names.filter(one => /^tmp_|\.(lock|keep)$/.test(one)))
        await rm(join(this.folder, place, name), { force: true })
    }
  }

  /** Gives `work` the variables of an index that nobody else uses. */
  async withIndex<T>(work: (env: Readonly<Record<string, string>>) => Promise<T>): Promise<T> {
    const index = join(this.folder, `index-${randomUUID()}`)
    try {
      return await work({ GIT_INDEX_FILE: index })
    } finally {
      await rm(index, { force: true })
    }
  }

  /** A tree of these files, by their paths. Where a file and a folder have one name, the later one stays. */
  treeOf(
    files: Iterable<readonly [string, { readonly mode: string; readonly id: string }]>,
  ): Promise<string> {
    const input = [...files].map(([path, { mode, id }]) => `${mode} ${id}\t${path}\0`).join('')
    return this.withIndex(async env => {
      await this.read(['update-index', '-z', '--index-info'], { env, input })
      return (await this.read(['write-tree'], { env })).trim()
    })
  }

  /** What cannot be read must not look like what is not there: an application that is gone is removed. */
  async read(args: readonly string[], options?: LocalOptions): Promise<string> {
    const result = await this.run(args, options)
    if (result.code === 0) return result.stdout
    throw sourceError(
      `cannot read the local clone: ${reasonOf({ ...result, stdout: '' })}. If this persists, remove ${this.folder} to force a new clone`,
    )
  }

  run(args: readonly string[], { env, ...options }: LocalOptions = {}): Promise<CommandResult> {
    return runCommand('git', ['--git-dir', this.folder, ...args], {
      ...options,
      env: { ...NO_SETTINGS, ...env },
      inherits: name => name === 'PATH',
      outputMax: OUTPUT_CHARACTERS_MAX,
    })
  }

  /**
   * A command that talks to `url`. The token goes by the environment, so a process list and the configuration of the
   * copy never have it, and only to the host of the repository itself.
   */
  async remote(url: string, args: readonly string[]): Promise<string> {
    const { token = '', user = 'x-access-token', url: own } = this.#settings
    const { stalled, tokenSetting = 'token_file' } = this.#settings
    const origin = URL.canParse(own) ? new URL(own).origin : 'null'
    const basic = Buffer.from(`${user}:${token}`).toString('base64')
    // An address from a commit may name a folder of this server only where the repository is such a folder.
    const protocols = `http:https:ssh:git${isFolder(own) ? ':file' : ''}`
    const result = await runCommand('git', ['--git-dir', this.folder, ...args], {
      timeoutMs: FETCH_TIMEOUT_MS,
      silenceMs: FETCH_SILENCE_MS,
      ...(stalled && { stalled }),
      inherits: name => !OF_ANOTHER_REPOSITORY.test(name),
      env: {
        GIT_TERMINAL_PROMPT: '0',
        GIT_LFS_FORCE_PROGRESS: '1',
        // What it says is read here, and it speaks the language of the server.
        LC_ALL: 'C',
        ...(url === own ? {} : { GIT_ALLOW_PROTOCOL: protocols }),
        // SSH and folders have no use for a token, nor an origin that could get it.
        ...(token === '' || origin === 'null'
          ? {}
          : {
              GIT_CONFIG_COUNT: '1',
              GIT_CONFIG_KEY_0: `http.${origin}/.extraHeader`,
              GIT_CONFIG_VALUE_0: `Authorization: Basic ${basic}`,
            }),
      },
    })
    if (result.code === 0) return result.stdout
    const said = result.stderr.replace(ADVICE, '')
    const reason = masked(reasonOf(said.trim() === '' ? result : { ...result, stderr: said }))
    const refusal = said.match(PUSH_REFUSED)?.map(line => line.trim())
    if (args[0] === 'push' && refusal)
      throw sourceError(masked(`${url} rejected the push: ${refusal.join('; ')}`))
    if (NOT_THERE.test(result.stderr))
      throw sourceError(`not found in ${masked(url)}: ${reason}. Check that it was pushed`)
    const hint = NOT_LET_IN.test(result.stderr)
      ? `. The repository requires a valid token: see ${tokenSetting}`
      : ''
    throw sourceError(`cannot access ${masked(url)}: ${reason}${hint}`, { mayPass: true })
  }
}

/** As Git tells a folder from `host:path` and `https://…`. */
function isFolder(url: string): boolean {
  return url.startsWith('file://') || !/^[^/]*:/.test(url)
}

/** An address may hold a password. */
function masked(text: string): string {
  return text.replaceAll(/\/\/[^/@\s]+@/g, '//…@')
}

export function sourceError(message: string, details: { readonly mayPass?: boolean } = {}): KonorError {
  return new KonorError('KONOR_APPS_SOURCE', message, { details })
}
