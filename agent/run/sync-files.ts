import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { NO_ACK } from '../sdk/client-core.ts'
import { connectClient, type SocketClient } from '../sdk/connect.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { DriftMonitor } from './drift-monitor.ts'
import { inheritedEnvironment } from './dev-variables.ts'
import type { Entries } from './entries-as-environment.ts'
import { type AccessLog, createAccessLog } from './access-log/access-log.ts'
import { createHealthMonitor } from './health-monitor.ts'
import { isHookNotRunnable } from './hook-command.ts'
import { OldFault } from './old-fault.ts'
import { entriesInUse } from './process-variables.ts'
import { recoverFiles } from './recover-files.ts'
import { isSameRevision, type RenderedRevision } from './rendered-revision.ts'
import { RevisionApplier, type Target } from './revision-applier.ts'
import {
  loadModeOf,
  type FileSpec,
  fileSpecsOf,
  printRunNote,
  type RunCommandOptions,
  unprobedField,
} from './run-command-options.ts'
import { stalenessText } from './running-command.ts'
import { templateText } from './templates/template-spec.ts'
import { scrapedRequests } from './request-scraper.ts'
import { type SecretOptions, withSecrets } from './with-secrets.ts'

/** Group-readable, because the files are for another process that often runs as another user. */
const SHARED_FILE_MODE = 0o640
/** How long to wait for the agent at startup. */
const CONNECT_TIMEOUT_MS = 10_000
/** The delay before a failed reload or verification is retried, if there was nothing to restore. */
const RETRY_MS = 5_000

type Shared = 'group' | 'socket' | 'check' | 'reload' | 'verify' | 'settleMs' | 'cleanEnvironment' | 'print'
type VariableOptions = 'environment' | 'ownVariables' | 'interpolation' | 'exactNames'
type RequestOptions = 'scrape' | 'scrapeMetric' | 'accessLog' | 'accessLogFormat'
type FileOptions = 'fileKeys' | 'template' | 'folder' | 'otherFiles' | 'fileMode' | 'fileOwner' | 'onDrift'

export interface SyncFilesOptions extends Pick<
  RunCommandOptions,
  Shared | FileOptions | 'health' | RequestOptions | VariableOptions | 'clock' | SecretOptions
> {
  /** The arguments of `--file`. */
  readonly files: readonly string[]
  /** Exit as soon as the first revision is applied. */
  readonly once?: boolean
  /** The process name reported to the agent. Default: `files`. */
  readonly process?: string
  /** Stops it after the revision in progress. */
  readonly signal: AbortSignal
}

/**
 * `konor run` without a command: keeps files up to date for an externally supervised process. A revision is applied
 * when the files are written and all hooks have passed. Throws `KONOR_RUN_USAGE`, `KONOR_SOCKET_UNREACHABLE` and
 * `KONOR_SOCKET_GROUP_UNKNOWN`. It also throws the failure of the first revision with `once`, outside a rollout, or
 * when a file cannot be written.
 */
export async function syncFiles(options: SyncFilesOptions): Promise<void> {
  const files = fileSpecsOf({ ...options, file: options.files })
  requireWork(files, options.reload)
  const inUse = (values: Entries): Entries => {
    // The text of a template can itself be a secret.
    const isOpaque = files.some(file => 'template' in file && templateText(file, values) === undefined)
    return isOpaque ? values : entriesInUse(values, { ...options, files, hasCommand: false })
  }
  await withSecrets(options, resolving => new FileSync(resolving, files).run(), inUse)
}

/** Throws `KONOR_RUN_USAGE` if a run without a command would do nothing. */
export function requireWork(files: readonly FileSpec[], reload: string | undefined): void {
  if (files.length === 0 && reload === undefined)
    throw new KonorError(
      'KONOR_RUN_USAGE',
      'specify a command after --, or use --file, --folder, --template or --reload to run without one',
    )
}

class FileSync {
  readonly #options: SyncFilesOptions
  readonly #print: (line: string) => void
  readonly #applier: RevisionApplier
  readonly #oldFault: OldFault
  readonly #log: AccessLog | undefined
  readonly #files: readonly FileSpec[]
  #end: (error?: unknown) => void = () => undefined
  readonly #shutdown = new AbortController()
  #client: SocketClient | undefined
  #hasApplied = false
  #appliedRevision = 0
  #isApplying = false
  /** The revision that the process has loaded. Undefined after a failure that no restore has followed. */
  #loaded: RenderedRevision | undefined
  #reloads = 0
  #work: Promise<unknown> = Promise.resolve()
  #cancelRetry: () => void = () => undefined

  constructor(options: SyncFilesOptions, files: readonly FileSpec[]) {
    const { environment = process.env, clock = nodeClock, print = printRunNote } = options
    this.#options = options
    this.#print = print
    this.#files = files
    this.#log = createAccessLog({
      ...options,
      clock,
      revision: () => (this.#isApplying ? 0 : this.#appliedRevision),
      warn: print,
    })
    const drift = new DriftMonitor({
      onDrift: options.onDrift,
      clock,
      warn: print,
      signal: this.#shutdown.signal,
      report: paths => this.#client?.drifted(paths),
      exclusively: act => this.#next(act),
      isRestorePending: () => this.#applier.isRestorePending,
      hasFailedRestore: () => this.#applier.hasFailedRestore,
      restore: () =>
        this.#applier.rewrite({ ...this.#target(), activate: revision => this.#reload(revision) }),
    })
    this.#oldFault = new OldFault({
      clock,
      signal: this.#shutdown.signal,
      client: () => this.#client,
      retry: (client, snapshot) => this.#onRevision(client, snapshot),
      warn: print,
    })
    this.#applier = new RevisionApplier({
      ...options,
      oldFault: this.#oldFault,
      onWritten: files => drift.expect(files),
      files,
      monitor: createHealthMonitor({
        health: options.health,
        log: this.#log,
        outputMask: options.outputMask,
        clock,
        signal: this.#shutdown.signal,
        report: reason => this.#oldFault.reportHealth(reason),
        warn: print,
      }),
      hasQueuedRevision: () => this.#client?.hasQueuedRevision === true,
      kindOf: activation => this.#client?.markOf(activation)?.kind,
      hasCommand: false,
      newFileMode: SHARED_FILE_MODE,
      environment: {
        ...inheritedEnvironment(environment, options.cleanEnvironment),
        ...options.ownVariables,
      },
      clock,
      warn: print,
    })
  }

  async run(): Promise<void> {
    const {
      group,
      socket,
      signal,
      secrets,
      outputMask,
      scrape,
      scrapeMetric,
      clock = nodeClock,
      process = 'files',
    } = this.#options
    const ended = new Promise<unknown>(resolve => (this.#end = resolve))
    signal.addEventListener('abort', () => this.#end(), { once: true })
    await recoverFiles(this.#files, this.#print)
    const loads = loadModeOf({ files: this.#files, onChange: { does: 'reload' } }, this.#options.verify)
    const address = socket === undefined ? {} : { socket }
    const connecting: Promise<SocketClient> = connectClient(
      { group, process, require: true, connectTimeoutMs: CONNECT_TIMEOUT_MS, ...address },
      {
        warn: this.#print,
        onStart: async next => this.#onRevision((this.#client = await connecting), next),
        requests:
          this.#log?.open ??
          scrapedRequests({
            scrape,
            scrapeMetric,
            clock,
            revision: () => this.#appliedRevision,
            warn: this.#print,
          }),
        onSealed: value => outputMask?.add(value),
        wraps: this.#options.once === true ? 'once' : 'service',
        program:
          this.#options.once === true
            ? undefined
            : { loads, withoutCommand: true, ...unprobedField(this.#options) },
        signal,
        secrets,
      },
    )
    const client = await connecting.catch((thrown: unknown) =>
      signal.aborted ? undefined : Promise.reject(thrown),
    )
    if (client === undefined) return this.#shutdown.abort()
    this.#client = client
    client.onStale(isStale => this.#print(stalenessText(isStale)))
    client.onChange(async ({ next }) => {
      const { activation } = client.snapshot
      if (activation !== next.activation && client.markOf(activation)?.kind === 'immediate')
        throw new Error('superseded by a newer revision before it was applied')
      await this.#onRevision(client, next)
    })
    if (client.snapshot.activation === 0)
      this.#print(`group ${group} has no revision yet: waiting for the first one`)
    // The SDK's timers are unref'd, so without this the process would exit while the agent restarts.
    const alive = setInterval(() => {}, CONNECT_TIMEOUT_MS)
    const error = await ended
    clearInterval(alive)
    this.#shutdown.abort()
    await client.idle()
    await this.#work
    this.#cancelRetry()
    await client.close()
    if (error !== undefined) throw error
  }

  /** Applies a revision. Throws the reason for rejecting it. */
  async #onRevision(client: SocketClient, snapshot: Snapshot): Promise<typeof NO_ACK | void> {
    const { once = false } = this.#options
    try {
      await this.#apply(client, snapshot)
      if (once) this.#end(this.#oldFault.failure)
    } catch (thrown) {
      // An exit would make the supervisor start this service again, and each start reloads the process.
      const awaitsProcess = !once && isUnverified(thrown) && this.#applier.activeValues === snapshot.values
      const withdraws = !this.#hasApplied && client.mayWithdraw && !awaitsProcess
      // No revision can fix an unwritable folder. Exit, so that a supervisor reports it and retries.
      const isFatal =
        once || withdraws || (!this.#hasApplied && isKonorError(thrown, 'KONOR_RUN_FILE_FAILED'))
      if (isFatal) this.#end(thrown)
      else this.#print(`rejected revision ${snapshot.revision}: ${(thrown as Error).message}`)
      if (withdraws) return NO_ACK
      throw thrown
    }
  }

  /** `unverified` is set if the process was already reloaded with the snapshot. A reload may be a restart. */
  #apply(client: SocketClient, snapshot: Snapshot, unverified?: RenderedRevision): Promise<void> {
    return this.#next(async () => {
      this.#cancelRetry()
      const reloadsBefore = this.#reloads
      try {
        this.#isApplying = true
        await this.#applier[unverified ? 'confirm' : 'apply'](snapshot, this.#target()).finally(
          () => (this.#isApplying = false),
        )
        this.#loaded ??= unverified
        this.#hasApplied = true
        this.#appliedRevision = snapshot.revision
      } catch (thrown) {
        if (!isHookFailure(thrown)) throw thrown
        const isRestored = this.#applier.activeValues !== snapshot.values
        // The files still contain this revision. The process may still be starting, for example after a reboot.
        if (!isRestored)
          this.#retryLater(client, snapshot, this.#reloads > reloadsBefore ? this.#loaded : unverified)
        if (!isRestored || !this.#hasApplied) this.#loaded = undefined
        throw thrown
      }
    })
  }

  #next(act: () => Promise<void>): Promise<void> {
    const done = this.#work.then(act)
    this.#work = done.catch(() => undefined)
    return done
  }

  async #reload(revision: RenderedRevision): Promise<void> {
    this.#loaded = undefined
    this.#reloads++
    await this.#applier.reload(revision)
    this.#loaded = revision
  }

  #retryLater(client: SocketClient, snapshot: Snapshot, unverified: RenderedRevision | undefined): void {
    const { clock = nodeClock } = this.#options
    const isCurrent = (): boolean => client.snapshot.activation === snapshot.activation
    this.#cancelRetry = clock.startTimer(RETRY_MS, () => {
      if (!isCurrent()) return
      this.#apply(client, snapshot, unverified).then(
        () => isCurrent() && client.withdrawRejection(),
        // The failure was reported at the first attempt.
        () => undefined,
      )
    })
  }

  #target(): Target {
    const { group, clock = nodeClock } = this.#options
    let hasReported = false
    return {
      mayBeRunning: true,
      settles: false,
      activate: async (revision, hasChangedFiles) => {
        if (hasChangedFiles && !hasReported) this.#print(`wrote revision ${revision.revision} of ${group}`)
        hasReported = true
        // A revision that failed its check never reached the process, so its rollback needs no reload.
        if (!hasChangedFiles && isSameRevision(this.#loaded, revision)) return
        await this.#reload(revision)
      },
      adopt: (next, loaded) => {
        if (!isSameRevision(this.#loaded, loaded) || next.files.length === 0) return false
        if (this.#applier.reloadNeeds(next, loaded)) return false
        this.#loaded = next
        return true
      },
      watch: durationMs => new Promise(resolve => clock.startTimer(durationMs, () => resolve(true))),
    }
  }
}

function isUnverified(thrown: unknown): boolean {
  return isKonorError(thrown, 'KONOR_RUN_VERIFY_FAILED') && !isHookNotRunnable(thrown)
}

function isHookFailure(thrown: unknown): boolean {
  return isKonorError(thrown, 'KONOR_RUN_RELOAD_FAILED') || isKonorError(thrown, 'KONOR_RUN_VERIFY_FAILED')
}
