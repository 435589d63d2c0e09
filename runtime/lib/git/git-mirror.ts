import { randomUUID } from 'node:crypto'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type CommandOptions, type CommandResult, reasonOf, runCommand } from '../ports/node/run-command.ts'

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
/** Git's messages for a missing commit or branch. */
const REF_NOT_FOUND = /not our ref|unadvertised object|find remote ref/
const AUTH_FAILED = /could not read (Username|Password)|Authentication failed|returned error: 40[13]/
/** Messages from the Git host and its hooks, and the branch's status line. */
const PUSH_REFUSED = /^remote: +\S.*|(?<=^ ! ).*/gm
/** Generic advice that Git appends to SSH's error. */
const ADVICE = /^fatal: Could not read from remote repository\.[^]*/m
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
    await this.remote(url, ['push', '--no-verify', '--', url, `${commit}:refs/heads/${branch}`])
  }

  /** Sets another branch to `commit`, or deletes it for null. Fails unless that branch is at `expected`, or missing. */
  async replace(branch: string, commit: string | null, expected: string | undefined): Promise<void> {
    const { url } = this.#settings
    const ref = `refs/heads/${branch}`
    const lease = `--force-with-lease=${ref}:${expected ?? ''}`
    await this.remote(url, ['push', '--no-verify', lease, '--', url, `${commit ?? ''}:${ref}`])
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

  /** Returns whether the remote has no branches. */
  async isEmpty(): Promise<boolean> {
    const { url } = this.#settings
    return (await this.remote(url, ['ls-remote', '--heads', ...this.#uploadPack(url), '--', url])) === ''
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

  /**
   * Runs a command against `url`. The token is passed in the environment, so it never appears in the process list or
   * the clone's config. It is only sent to the repository's own origin.
   */
  async remote(url: string, args: readonly string[]): Promise<string> {
    const { token = '', user = 'x-access-token', url: own } = this.#settings
    const { stalled, tokenSetting = 'token_file' } = this.#settings
    const origin = URL.canParse(own) ? new URL(own).origin : 'null'
    const basic = Buffer.from(`${user}:${token}`).toString('base64')
    // A URL from a commit may refer to a local folder only if the repository itself is local.
    const protocols = `http:https:ssh:git${isFolder(own) ? ':file' : ''}`
    const result = await runCommand('git', ['--git-dir', this.folder, ...args], {
      timeoutMs: FETCH_TIMEOUT_MS,
      silenceMs: FETCH_IDLE_TIMEOUT_MS,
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
    const stderr = result.stderr.replace(ADVICE, '')
    const reason = masked(reasonOf(stderr.trim() === '' ? result : { ...result, stderr: stderr }))
    const refusal = stderr.match(PUSH_REFUSED)?.map(line => line.trim())
    if (args[0] === 'push' && refusal)
      throw sourceError(masked(`${url} rejected the push: ${refusal.join('; ')}`))
    if (REF_NOT_FOUND.test(result.stderr))
      throw sourceError(`not found in ${masked(url)}: ${reason}. Check that it was pushed`)
    const hint = AUTH_FAILED.test(result.stderr)
      ? `. The repository requires a valid token: see ${tokenSetting}`
      : ''
    throw sourceError(`cannot access ${masked(url)}: ${reason}${hint}`, { mayPass: true })
  }
}

/** Distinguishes a local folder from `host:path` and `https://…`, as Git does. */
function isFolder(url: string): boolean {
  return url.startsWith('file://') || !/^[^/]*:/.test(url)
}

/** Redacts credentials in URLs. */
function masked(text: string): string {
  return text.replaceAll(/\/\/[^/@\s]+@/g, '//…@')
}

export function sourceError(message: string, details: { readonly mayPass?: boolean } = {}): KonorError {
  return new KonorError('KONOR_APPS_SOURCE', message, { details })
}
