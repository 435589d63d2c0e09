import { randomInt, randomUUID } from 'node:crypto'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type CommandOptions, type CommandResult, reasonOf, runCommand } from '../ports/node/run-command.ts'
import { isFolder, isOutage, masked, remoteFailure, sourceError } from './remote-failure.ts'

/** Idle timeout. A download may be slow, but Git reports progress every second. */
const FETCH_IDLE_TIMEOUT_MS = 5 * 60_000
const FETCH_TIMEOUT_MS = 24 * 3_600_000
const FETCH_SETTINGS = [
  // Always store a pack. Unlike loose objects, a pack is written atomically and reports progress.
  'fetch.unpackLimit=1',
  // Garbage collection drops older commits that `konta diff` needs. In the background, it would race with the next
  // fetch.
  'gc.autoPackLimit=500',
  'gc.autoDetach=false',
]
/** Enough to list a repository with two million files. */
const OUTPUT_CHARACTERS_MAX = 256 * 1024 * 1024
/** The pauses before the retries after a connection error. Each is shortened by up to half, at random. */
const RETRY_PAUSES_MS = [1_000, 3_000, 9_000]
/** No retry starts this long after the first failure, because each attempt on a silent host takes minutes. */
const RETRYING_MS_MAX = 30_000
/** Fetch depth when searching a branch's history. */
export const HISTORY_COMMITS_MAX = 500
const PUSHED_REF = 'refs/konor/pushed'
/** Git sets these variables for hooks, and a hook may call konta. They would point to the wrong repository. */
const HOOK_VARIABLES =
  /^GIT_(DIR|WORK_TREE|INDEX_FILE|COMMON_DIR|NAMESPACE|QUARANTINE_PATH|\w*OBJECT_DIRECTOR\w+)$/
/** User settings such as filters and line ending conversion must not change the content of a release. */
const NO_SETTINGS = {
  HOME: '/dev/null',
  GIT_CONFIG_NOSYSTEM: '1',
  GIT_ATTR_NOSYSTEM: '1',
  LC_ALL: 'C',
}

type LocalOptions = Pick<CommandOptions, 'cwd' | 'env' | 'input'>

/** A branch of a remote repository, with its credentials. */
export interface Remote {
  readonly url: string
  readonly branch: string
  readonly token?: string | undefined
  /** The user name for the token. */
  readonly user?: string | undefined
  /** The name of the token's setting, for error messages. */
  readonly tokenSetting?: string
  /** Remote commands are killed when this resolves with a reason. */
  readonly stalled?: Promise<string>
}

/** A local bare repository that holds the fetched objects of one repository and its submodules. */
export class GitMirror {
  readonly folder: string
  readonly #settings: Remote

  constructor(folder: string, settings: Remote) {
    this.folder = folder
    this.#settings = settings
  }

  /**
   * Fetches the requested commit, or the branch head by default. Skips the fetch if the commit is already complete
   * locally.
   */
  async mirror(requested?: string): Promise<string> {
    const { url, branch } = this.#settings
    await this.prepare()
    const commit = requested ?? (await this.newest())
    if (await this.hasCompleteCommit(commit)) return commit
    await this.prepare(commit)
    const ref = `refs/konta/${branch}`
    // The remote omits objects that a local ref claims to have, so a fetch cannot repair a clone with missing objects.
    const hasRef = (await this.run(['show-ref', '--verify', '--quiet', ref])).code !== 1
    if (hasRef && !(await this.hasCompleteCommit(ref))) await this.recreate(commit)
    await this.fetch(url, requested ?? `refs/heads/${branch}`, ref)
    // The branch may have advanced since `ls-remote`.
    return requested ?? (await this.read(['rev-parse', '--verify', ref])).trim()
  }

  /** Checks out a tree into an empty folder. */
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

  /** Creates the clone if it is missing, or if its object format (SHA-1 or SHA-256) differs from that of `commit`. */
  async prepare(commit?: string): Promise<void> {
    const result = await this.run(['rev-parse', '--show-object-format'])
    // If Git cannot start, the state of the clone is unknown.
    if (result.code === 127) throw sourceError(reasonOf(result))
    const isOther = commit !== undefined && result.stdout.startsWith('sha256') !== (commit.length === 64)
    if (result.code !== 0 || isOther) await this.recreate(commit)
  }

  /** Replaces the clone with an empty one. */
  async recreate(commit = ''): Promise<void> {
    await mkdir(dirname(this.folder), { recursive: true })
    await rm(this.folder, { recursive: true, force: true })
    const env = { GIT_DEFAULT_HASH: commit.length === 64 ? 'sha256' : 'sha1' }
    const result = await this.run(['init', '--quiet', '--bare'], { env })
    if (result.code !== 0) throw sourceError(`cannot create the local clone: ${reasonOf(result)}`)
  }

  /** Returns whether all objects of a commit exist. An interrupted fetch may have stored only the commit object. */
  async hasCompleteCommit(commit: string): Promise<boolean> {
    return (await this.run(['rev-list', '--quiet', '--objects', `${commit}^{tree}`])).code === 0
  }

  /** Fetches the newest `depth` commits. Continues as long as the download makes progress. */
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

  /** Pushes a commit to the branch. Never forces, so the remote rejects a non-fast-forward push. */
  async push(commit: string): Promise<void> {
    const { url, branch } = this.#settings
    const args = ['push', '--no-verify', '--', url, `${commit}:refs/heads/${branch}`]
    await this.#push(args, () => this.#isOnBranch(branch, commit))
  }

  /** Sets another branch to `commit`, or deletes it for null. Fails unless that branch is at `expected`, or missing. */
  async replace(branch: string, commit: string | null, expected: string | undefined): Promise<void> {
    const { url } = this.#settings
    const ref = `refs/heads/${branch}`
    const lease = `--force-with-lease=${ref}:${expected ?? ''}`
    await this.#push(['push', '--no-verify', lease, '--', url, `${commit ?? ''}:${ref}`], async () =>
      commit === null ? (await this.newestIfAny(branch)) === undefined : this.#isOnBranch(branch, commit),
    )
  }

  /**
   * A push may have been applied although its response was lost. Repeating it then changes nothing, but the host
   * rejects it if the branch has moved on. `hasLanded` decides in that case.
   */
  async #push(args: readonly string[], hasLanded: () => Promise<boolean>): Promise<void> {
    let isInDoubt = false
    const attempt = () =>
      this.#attempt(this.#settings.url, args).catch((thrown: unknown) => {
        isInDoubt ||= isOutage(thrown)
        throw thrown
      })
    try {
      await this.#retrying(attempt)
    } catch (thrown) {
      if (!isInDoubt || !(await hasLanded())) throw thrown
    }
  }

  async #isOnBranch(branch: string, commit: string): Promise<boolean> {
    if ((await this.newestIfAny(branch)) === undefined) return false
    await this.fetch(this.#settings.url, `refs/heads/${branch}`, PUSHED_REF, HISTORY_COMMITS_MAX)
    return (await this.run(['merge-base', '--is-ancestor', commit, PUSHED_REF])).code === 0
  }

  /** Returns the branch head according to the remote. */
  async newest(): Promise<string> {
    const commit = await this.newestIfAny()
    if (commit === undefined) throw this.noBranch()
    return commit
  }

  noBranch(): KonorError {
    return sourceError(`${masked(this.#settings.url)} has no branch ${this.#settings.branch}`)
  }

  async newestIfAny(branch = this.#settings.branch): Promise<string | undefined> {
    const { url } = this.#settings
    const args = ['ls-remote', ...this.#uploadPack(url), '--', url, `refs/heads/${branch}`]
    return /^([0-9a-f]{40,64})\t/.exec(await this.remote(url, args))?.[1]
  }

  /** Returns the head of every branch according to the remote. */
  async heads(): Promise<ReadonlyMap<string, string>> {
    const { url } = this.#settings
    const listed = await this.remote(url, ['ls-remote', '--heads', ...this.#uploadPack(url), '--', url])
    const found = [...listed.matchAll(/^(\w+)\trefs\/heads\/(.+)$/gm)]
    return new Map(found.map(([, commit = '', branch = '']) => [branch, commit]))
  }

  /**
   * Git distrusts a folder that another user owns. The configured repository is already trusted with far more, so this
   * overrides `safe.directory`.
   */
  #uploadPack(url: string): readonly string[] {
    const isTrusted = url === this.#settings.url && isFolder(url)
    return isTrusted ? ["--upload-pack=git -c 'safe.directory=*' upload-pack"] : []
  }

  /** Removes partial downloads and lock files that an interrupted fetch left. */
  async #sweep(): Promise<void> {
    for (const place of ['', 'objects/pack', 'refs']) {
      const names = await readdir(join(this.folder, place), { recursive: place === 'refs' }).catch(() => [])
      for (const name of names.filter(one => /^tmp_|\.(lock|keep)$/.test(one)))
        await rm(join(this.folder, place, name), { force: true })
    }
  }

  /** Calls `work` with the environment variables of a private temporary index. */
  async withIndex<T>(work: (env: Readonly<Record<string, string>>) => Promise<T>): Promise<T> {
    const index = join(this.folder, `index-${randomUUID()}`)
    try {
      return await work({ GIT_INDEX_FILE: index })
    } finally {
      await rm(index, { force: true })
    }
  }

  /** Writes a tree of these files, keyed by path. If a file and a folder have the same name, the later one wins. */
  treeOf(
    files: Iterable<readonly [string, { readonly mode: string; readonly id: string }]>,
  ): Promise<string> {
    const input = [...files].map(([path, { mode, id }]) => `${mode} ${id}\t${path}\0`).join('')
    return this.withIndex(async env => {
      await this.read(['update-index', '-z', '--index-info'], { env, input })
      return (await this.read(['write-tree'], { env })).trim()
    })
  }

  /** Throws on failure. An unreadable application must not look deleted, because deleted applications are removed. */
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

  /** Runs a command that only reads from `url`, and repeats it after a connection error. */
  remote(url: string, args: readonly string[]): Promise<string> {
    return this.#retrying(() => this.#attempt(url, args))
  }

  async #retrying(attempt: () => Promise<string>): Promise<string> {
    let untilMs: number | undefined
    for (const pauseMs of RETRY_PAUSES_MS)
      try {
        return await attempt()
      } catch (thrown) {
        untilMs ??= performance.now() + RETRYING_MS_MAX
        if (!isOutage(thrown) || performance.now() > untilMs) throw thrown
        const stalled = new AbortController()
        void this.#settings.stalled?.then(() => stalled.abort())
        await setTimeout(randomInt(pauseMs / 2, pauseMs), undefined, { signal: stalled.signal }).catch(() => {
          throw thrown
        })
      }
    return attempt()
  }

  /**
   * The token is passed in the environment, so it never appears in the process list or the clone's config. It is only
   * sent to the repository's own origin.
   */
  async #attempt(url: string, args: readonly string[]): Promise<string> {
    const { token = '', user = 'x-access-token', url: own } = this.#settings
    const { stalled, tokenSetting = 'token_file' } = this.#settings
    const origin = URL.canParse(own) ? new URL(own).origin : 'null'
    const basic = Buffer.from(`${user}:${token}`).toString('base64')
    // A URL from a commit may refer to a local folder only if the repository itself is local.
    const protocols = `http:https:ssh:git${isFolder(own) ? ':file' : ''}`
    const result = await runCommand('git', ['--git-dir', this.folder, ...args], {
      timeoutMs: FETCH_TIMEOUT_MS,
      silenceMs: FETCH_IDLE_TIMEOUT_MS,
      outputMax: OUTPUT_CHARACTERS_MAX,
      ...(stalled && { stalled }),
      inherits: name => !HOOK_VARIABLES.test(name),
      env: {
        GIT_TERMINAL_PROMPT: '0',
        GIT_LFS_FORCE_PROGRESS: '1',
        // Git's output is parsed here, and it would otherwise use the server's locale.
        LC_ALL: 'C',
        ...(url === own ? {} : { GIT_ALLOW_PROTOCOL: protocols }),
        // SSH and local remotes do not use a token, and have no origin to scope it to.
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
    const secrets = token === '' ? [] : [basic, token]
    throw remoteFailure({ url, isPush: args[0] === 'push', stderr: result.stderr, tokenSetting, secrets })
  }
}
