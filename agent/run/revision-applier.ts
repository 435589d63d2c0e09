import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import type { ApplierOptions } from './applier-options.ts'
import {
  canCheckStagedFiles,
  checkStagedFiles,
  NEW_FILE,
  newFileVariables,
  type StagedCheck,
} from './check-staged-files.ts'
import { type Cause, ContentHistory, fingerprintsOf } from './content-history.ts'
import { type Entries, withoutKeys } from './entries-as-environment.ts'
import { interpolate } from './interpolate.ts'
import { responseTo } from './failure-response.ts'
import { keysInFolders } from './folders/folder-spec.ts'
import { type HookContext, hookEnvironment, runHook, variablesKeptFromHooks } from './hook-command.ts'
import { ManagedFiles, type ReplacedFiles, singleFiles } from './managed-files.ts'
import { failedStepOf, type Step } from './old-fault.ts'
import {
  entriesInUse,
  listKeys,
  processVariables,
  secretReferenceKeys,
  selectsEntries,
} from './process-variables.ts'
import { readFormerKeys } from './read-group.ts'
import { anyFileDiffers, type RenderedFile, renderFiles } from './rendered-files.ts'
import { isSameRevision, type RenderedRevision } from './rendered-revision.ts'
import { devVariables } from './dev-variables.ts'
import { renderFileSpec } from './run-command-options.ts'
import { TemplateRenderer } from './templates/template-renderer.ts'
import { Verifier, type Watch, watchUntil } from './verifier.ts'

/** A mitigation waits this long for the `--reload` of a program that is already broken. */
const HUNG_RELOAD_MS = 10_000
const WARNINGS_REMEMBERED_MAX = 256

/** After these failures the process may be running with the rejected revision. */
const NEEDS_RESTORE: ReadonlySet<string> = new Set([
  'KONOR_RUN_RELOAD_FAILED',
  'KONOR_RUN_VERIFY_FAILED',
  'KONOR_RUN_DAEMONIZED',
])

/** Whether each step failed before a change. Undefined if only a return to the earlier values can show that. */
type FailedBefore = Readonly<Partial<Record<Step, boolean | undefined>>>
const NO_STEP: FailedBefore = { start: false, reload: false, verify: false }
const EVERY_STEP: FailedBefore = { start: true, reload: true, verify: true }

/** The process that a revision is applied to. */
export interface Target {
  /** Whether the process may be running, and so may read its files at any time. */
  readonly mayBeRunning: boolean
  /** Whether the process has crashed, and is down or likely to crash again. */
  readonly isCrashing?: boolean
  /** Makes the process use a revision whose files are written, through a start, a signal or a reload command. */
  activate(revision: RenderedRevision, hasChangedFiles: boolean): Promise<void>
  /**
   * Called instead of `activate` if `next` has the same files as `loaded`. Returns true if the process runs with
   * `loaded` and needs no activation, in which case it now counts as running with `next`.
   */
  adopt?(next: RenderedRevision, loaded: RenderedRevision): boolean
  /** Whether the process must survive the settle time even without `--verify`. */
  readonly settles: boolean
  /** Waits until a started process serves. The settle time follows. */
  readonly awaitReadiness?: () => Promise<void>
  readonly watch: Watch
}

/**
 * Applies each revision as a unit: render, check, replace the files, activate, verify, and restore on failure. All
 * modes of `konor run` use it and differ only in their `Target`. Calls must not overlap.
 */
export class RevisionApplier {
  readonly #options: ApplierOptions
  readonly #templates: TemplateRenderer
  readonly #files: ManagedFiles
  readonly #verifier: Verifier
  readonly #history: ContentHistory | undefined
  readonly #warned = new Set<string>()
  /** The last revision that passed every step, or failed only through an old fault. */
  #lastGood: RenderedRevision | undefined
  #activeValues: Entries | undefined
  #isRestorePending = false
  /** A restore that could not write its files. */
  #failedRestore: (() => Promise<void>) | undefined
  /** The revision whose files are on disk. */
  #written: RenderedRevision | undefined
  /** The last revision that the process was asked to load, and when. */
  #activated: { readonly revision: RenderedRevision; readonly atMs: number } | undefined
  /** The activation of the last mitigation. */
  #mitigation: number | undefined
  /** Whether the change in progress is a mitigation for a program that fails its probes. */
  #mayHang = false

  constructor(options: ApplierOptions) {
    this.#options = options
    this.#templates = new TemplateRenderer({ ...options, group: options.group ?? '' })
    this.#files = new ManagedFiles(options)
    this.#verifier = new Verifier(options.verify, options.settleMs)
    const { group, socket, check, files } = options
    const identity = [group, socket, check, files.map(({ path }) => resolve(path))]
    if (check !== undefined) this.#history = new ContentHistory(identity, message => this.warnOnce(message))
    if ((options.resolve ?? []).length > 0)
      for (const { path } of options.files) if (existsSync(path)) options.outputMask?.addEarlierFile(path)
  }

  /** The values of the last revision that was activated and not reverted since, whether or not it passed. */
  get activeValues(): Entries | undefined {
    return this.#activeValues
  }

  /** Whether `rewrite` has changed files that the process has not loaded yet. */
  get isRestorePending(): boolean {
    return this.#isRestorePending
  }

  /** Whether the files of a rejected revision are still on disk. `rewrite` retries their restore. */
  get hasFailedRestore(): boolean {
    return this.#failedRestore !== undefined
  }

  /** Resolves when the revision is applied. Throws the reason for rejecting it. */
  apply(snapshot: Snapshot, target: Target): Promise<void> {
    return this.#attempt(snapshot, target, (...given) => this.#apply(snapshot, ...given))
  }

  async #attempt(
    snapshot: Snapshot,
    target: Target,
    act: (next: RenderedRevision, target: Target, before: FailedBefore) => Promise<void>,
  ): Promise<void> {
    const { kindOf, oldFault, monitor } = this.#options
    const isMitigation = kindOf?.(snapshot.activation) === 'immediate'
    oldFault?.pause()
    try {
      const next = await this.render(snapshot)
      if (!isMitigation) return await act(next, target, NO_STEP)
      const before = await this.#failedBefore(snapshot, next, target)
      const isRollback = isSameRevision(this.#lastGood, next)
      const isBroken = monitor?.isFailing === true || oldFault?.failure !== undefined
      this.#mayHang = isRollback ? isBroken : (before.verify ?? isBroken)
      await act(next, isRollback ? this.#untilReplaced(target) : target, before)
    } finally {
      this.#mayHang = false
      oldFault?.resume(signal => this.#probe(signal), this.#verifier.settleMs)
    }
  }

  /** Finds the old faults while the earlier values are still in service. */
  async #failedBefore(
    { activation }: Snapshot,
    next: RenderedRevision,
    target: Target,
  ): Promise<FailedBefore> {
    const { verify, oldFault, monitor, clock } = this.#options
    const isAccepted = isSameRevision(this.#lastGood, next)
    // A revision keeps its mark, but a crash that began after its arrival is no old fault.
    if (activation === this.#mitigation)
      return isAccepted ? { ...EVERY_STEP, start: oldFault?.step === 'start' } : NO_STEP
    this.#mitigation = activation
    if (isAccepted || target.isCrashing === true) return EVERY_STEP
    if (!target.mayBeRunning) return { start: false }
    const known = oldFault?.step && { [oldFault.step]: true }
    const isHealthy = monitor?.isFailing === false && this.#lastGood !== undefined
    if (verify === undefined) return { ...(isHealthy && { reload: false }), ...known }
    const isSettled = clock.monotonicMs() - (this.#activated?.atMs ?? -Infinity) >= this.#verifier.settleMs
    const failure = await this.#verifier.verify(this.#contextOf(this.#written ?? next), true)
    if (failure === undefined) return { reload: oldFault?.step === 'reload', verify: false }
    return { ...(isSettled && { verify: true }), ...known }
  }

  async #apply(
    snapshot: Snapshot,
    next: RenderedRevision,
    target: Target,
    before: FailedBefore,
  ): Promise<void> {
    const result = await this.#applyOnce(snapshot, next, target, before)
    // The mitigation is not the cause, so it replaces the earlier values again.
    if (result === 'earlier-values-fail') await this.#applyOnce(snapshot, next, target, EVERY_STEP)
  }

  async #applyOnce(
    snapshot: Snapshot,
    next: RenderedRevision,
    target: Target,
    before: FailedBefore,
  ): Promise<'earlier-values-fail' | void> {
    const { oldFault, holdsRequests = false } = this.#options
    const replaced = await this.#checkAndReplace(next, target, this.#causeOf(snapshot, next))
    if (replaced === undefined) return
    this.#failedRestore = undefined
    try {
      await this.#loadAndVerify(next, target, replaced)
      oldFault?.clear(snapshot)
    } catch (thrown) {
      const step = failedStepOf(thrown)
      const response = responseTo({
        step,
        failedBefore: step && before[step],
        isHung: this.#mayHang && isKonorError(thrown) && thrown.details?.['timedOut'] === true,
        canRestore: this.#canRestore(next, replaced),
        mayBeLoaded:
          step === 'start' ? holdsRequests : isKonorError(thrown) && NEEDS_RESTORE.has(thrown.code),
      })
      switch (response) {
        case 'excuse':
          return this.#excuse(next, target, thrown as Error)
        case 'reject':
          throw thrown
        case 'restore': {
          const failure = await this.#restore(next, replaced, target)
          if (step === undefined || snapshot.activation === this.#mitigation) break
          oldFault?.recordRejection(snapshot)
          if (failedStepOf(failure) === 'reload') oldFault?.record(failure as Error)
          break
        }
        case 'compare':
          if (await this.#failsAfterRestore(next, replaced, target, step)) return 'earlier-values-fail'
      }
      // The command runs again, so its supervisor must not take this for a crash.
      throw isKonorError(thrown)
        ? thrown
        : new KonorError('KONOR_RUN_START_FAILED', (thrown as Error).message)
    }
  }

  async #loadAndVerify(next: RenderedRevision, target: Target, replaced: ReplacedFiles): Promise<void> {
    const { verify, monitor, oldFault } = this.#options
    const needsLoad = this.#isRestorePending || oldFault?.step === 'reload'
    const loaded = this.#written === this.#lastGood && !needsLoad ? this.#lastGood : undefined
    const hasSameFiles = !replaced.hasChanged && isDeepStrictEqual(next.files, loaded?.files)
    const isAdopted = loaded !== undefined && hasSameFiles && target.adopt?.(next, loaded) === true
    this.#activeValues = next.values
    this.#setWritten(next)
    if (!isAdopted) await this.#activate(target, next, replaced.hasChanged)
    this.#isRestorePending = false
    if ((target.settles && !isAdopted) || (verify ?? monitor) !== undefined) await this.#settle(next, target)
    await this.#checkHealth(next, target)
    await this.#recordGood(next, target)
  }

  /** Restores the earlier values. Returns whether they fail at the same step, or cannot start. */
  async #failsAfterRestore(
    next: RenderedRevision,
    replaced: ReplacedFiles,
    target: Target,
    step: Step | undefined,
  ): Promise<boolean> {
    let failure = await this.#restore(next, replaced, target)
    failure ??= await this.#settle(
      this.#lastGood ?? next,
      this.#untilReplaced(target),
      step === 'verify',
    ).catch((again: unknown) => again)
    return [step, 'start'].includes(failedStepOf(failure))
  }

  /** Runs the last step of `apply` for a process that already runs with the revision. */
  confirm(snapshot: Snapshot, running: Target): Promise<void> {
    return this.#attempt(snapshot, running, async (current, target, before) => {
      this.#activeValues = current.values
      if (this.#written === undefined || isDeepStrictEqual(current.files, this.#written.files))
        this.#setWritten(current)
      try {
        await this.#settle(current, target)
        await this.#checkHealth(current, target)
        await this.#recordGood(current, target)
        this.#options.oldFault?.clear(snapshot)
      } catch (thrown) {
        const step = failedStepOf(thrown)
        if (step === undefined || before[step] === false) throw thrown
        await this.#excuse(current, target, thrown as Error)
      }
    })
  }

  /** Accepts a mitigation despite an old fault. Any later restore returns to it, and not to the values before it. */
  async #excuse(revision: RenderedRevision, target: Target, failure: Error): Promise<void> {
    await this.#recordGood(revision, { ...target, settles: false })
    this.#options.oldFault?.record(failure)
    void this.#options.monitor?.check(() => this.#contextOf(this.#written ?? revision).environment)
  }

  async #probe(ending: AbortSignal): Promise<Error | undefined> {
    const { reload, oldFault } = this.#options
    const revision = this.#written ?? this.#activated?.revision
    if (revision === undefined) return undefined
    const context = { ...this.#contextOf(revision), ending }
    const needsReload = reload !== undefined && oldFault?.step === 'reload'
    const failure = needsReload ? await runHook('reload', reload, context) : undefined
    return failure ?? this.#verifier.verify(context)
  }

  /** Returns a target whose settle time ends when the next revision arrives, which may be a correction. */
  #untilReplaced(target: Target): Target {
    const { clock, hasQueuedRevision = () => false } = this.#options
    return { ...target, watch: watchUntil(hasQueuedRevision, target.watch, clock) }
  }

  async #activate(target: Target, revision: RenderedRevision, hasChangedFiles: boolean): Promise<void> {
    try {
      await target.activate(revision, hasChangedFiles)
    } finally {
      this.#activated = { revision, atMs: this.#options.clock.monotonicMs() }
    }
  }

  async #recordGood(revision: RenderedRevision, target: Target): Promise<void> {
    if (this.#history !== undefined && !this.#isEnding) {
      await this.#history.recordApplied(fingerprintsOf(revision, this.#options))
      // The process may have crashed during that write.
      if (target.settles) await target.watch(0)
    }
    this.#lastGood = revision
  }

  /**
   * Renders the variables and files without writing anything. Throws for values that cannot be passed to the process.
   */
  async render({
    revision,
    digest,
    values,
    sealed,
  }: Pick<Snapshot, 'revision' | 'digest' | 'values' | 'sealed'>): Promise<RenderedRevision> {
    const { files, hasCommand, check, reload, verify, monitor, isDev, environment } = this.#options
    const warn = (message: string): void => this.warnOnce(message)
    const { group, otherFiles = [], secrets, variablesOnlyFor, interpolation } = this.#options
    const hasReader = hasCommand || (check ?? reload ?? verify ?? monitor) !== undefined
    const hasVariables = hasReader && variablesOnlyFor !== 'nobody'
    const otherFolders = otherFiles.filter(file => 'prefix' in file && file.group === group)
    const exported = hasVariables ? withoutKeys(values, keysInFolders(Object.keys(values), otherFolders)) : {}
    const sealedKeys = new Set(sealed)
    const isSecret = (key: string): boolean => sealedKeys.has(key) || secrets?.isIn(values[key]) === true
    const expand = interpolation && ((entries: Entries) => interpolate(entries, interpolation, isSecret))
    const variables = isDev
      ? devVariables(exported, environment, warn)
      : processVariables(exported, files, warn, { expand, exactNames: this.#options.exactNames })
    const rendered = await renderFiles(
      files,
      values,
      hasCommand,
      warn,
      source => this.#templates.render(source, { revision, values }),
      isSecret,
    )
    await this.#inspectForSecrets(rendered, { revision, values })
    const references = secretReferenceKeys(entriesInUse(values, this.#options))
    if (references.length > 0 && variablesOnlyFor === undefined)
      warn(
        `unresolved $secret in ${listKeys(references)}: the program receives the reference, not the secret`,
      )
    return { revision, digest, values, variables, files: rendered }
  }

  /** Whether the disk already has the files of a revision. */
  isWritten({ files }: RenderedRevision): Promise<boolean> {
    return this.#files.areWritten(files)
  }

  /** Only a template or a base64 file can transform a secret. */
  async #inspectForSecrets(
    rendered: readonly RenderedFile[],
    { revision, values }: Pick<Snapshot, 'revision' | 'values'>,
  ): Promise<void> {
    const { files, outputMask } = this.#options
    for (const [at, file] of files.entries())
      if ('template' in file || 'isBase64' in file)
        await outputMask?.inspect(rendered[at]?.text ?? '', values, async values =>
          'template' in file
            ? this.#templates.render(file, { revision, values })
            : renderFileSpec(file, values),
        )
    for (const { path } of files) outputMask?.markRendered(path)
  }

  /** Runs `--reload`, if it was given. Throws `KONOR_RUN_RELOAD_FAILED`. */
  async reload(revision: RenderedRevision): Promise<void> {
    const { reload } = this.#options
    if (reload === undefined) return
    const failure = await runHook('reload', reload, {
      ...this.#contextOf(revision),
      ...(this.#mayHang && { timeoutMs: HUNG_RELOAD_MS }),
    })
    if (failure !== undefined && !this.#isEnding) throw failure
  }

  /**
   * Whether `--reload` has to run although no file changed. Any reload command may read a changed variable. With a
   * template or a folder, only one that names the variable is assumed to.
   */
  reloadNeeds(next: RenderedRevision, loaded: RenderedRevision): boolean {
    const { files, reload = '' } = this.#options
    const isSelective = files.some(selectsEntries)
    const words = new Set(reload.split(/\W/))
    return Object.keys({ ...loaded.variables, ...next.variables }).some(
      name => next.variables[name] !== loaded.variables[name] && (!isSelective || words.has(name)),
    )
  }

  /** Writes the current files again, and makes the process load them if their content had changed. */
  async rewrite(target: Target): Promise<void> {
    const retry = this.#failedRestore
    this.#failedRestore = undefined
    if (retry !== undefined) return retry()
    if (this.#written === undefined) return
    const hasChanged = await this.#files.write(this.#written)
    this.#isRestorePending ||= hasChanged
    if (this.#isRestorePending && target.mayBeRunning) await target.activate(this.#written, true)
    this.#isRestorePending = false
  }

  #setWritten(revision: RenderedRevision | undefined): void {
    this.#written = revision
    this.#options.onWritten?.(revision?.files ?? [])
  }

  warnOnce(message: string): void {
    if (this.#warned.has(message)) return
    if (this.#warned.size >= WARNINGS_REMEMBERED_MAX) this.#warned.clear()
    this.#warned.add(message)
    this.#options.warn(message)
  }

  get #isEnding(): boolean {
    return this.#options.ending?.aborted === true
  }

  #causeOf({ activation, stale }: Snapshot, next: RenderedRevision): Cause {
    const { kindOf, followsMitigation } = this.#options
    if (activation === this.#mitigation) return 'mitigation'
    if (kindOf?.(activation) === 'trial') return 'ordinary'
    // Without central, the agent has no marks. A restart after a rejection returns to the last good revision.
    return stale || isSameRevision(this.#lastGood, next) || followsMitigation?.() ? 'unknown' : 'ordinary'
  }

  /** Resolves with undefined, and leaves the files unchanged, if `konor run` starts to stop during the check. */
  async #checkAndReplace(
    next: RenderedRevision,
    target: Target,
    cause: Cause,
  ): Promise<ReplacedFiles | undefined> {
    const { check: script, group = '', socket, clock } = this.#options
    const runRestore = (restore: () => Promise<void>): Promise<void> =>
      this.#runRestore('the previous files', restore)
    const replace = (): Promise<ReplacedFiles> =>
      this.#files.replace({ ...next, formerKeys: () => readFormerKeys(group, socket, clock) }, runRestore)
    const isReturn = await this.#history?.recordAttempt(fingerprintsOf(next, this.#options), cause)
    if (script === undefined || isReturn) return replace()
    const previousEnvironment = this.#lastGood && this.#contextOf(this.#lastGood).environment
    const check = { ...this.#contextOf(next), script, files: singleFiles(next.files), previousEnvironment }
    let replaced: ReplacedFiles | undefined
    try {
      // Mounts over single files cannot show a folder's added and removed files.
      const mayStage = !this.#files.hasFolder
      const isExposed = mayStage && target.mayBeRunning && (await anyFileDiffers(next.files))
      const result = isExposed ? await checkStagedFiles(check) : undefined
      if (this.#isEnding) return undefined
      if (result === 'unavailable') this.#warnOfExposure()
      replaced = await replace()
      if (result !== 'passed') await checkInPlace(check)
      const isFirst =
        this.#lastGood === undefined && next.files.length > 0 && (target.settles || target.mayBeRunning)
      if (mayStage && isFirst && !(await canCheckStagedFiles(check))) this.#warnOfExposure()
      return replaced
    } catch (thrown) {
      if (replaced !== undefined) await runRestore(replaced.restore)
      if (this.#isEnding) return undefined
      throw thrown
    }
  }

  #warnOfExposure(): void {
    this.warnOnce(
      `--check runs after the files are replaced, because it cannot run in a mount namespace here or a file is new. A program that watches them can read rejected content. To prevent that, make the check read "$${NEW_FILE}".`,
    )
  }

  async #settle(
    revision: RenderedRevision,
    { watch, awaitReadiness }: Target,
    verifies = true,
  ): Promise<void> {
    await awaitReadiness?.()
    if (this.#options.verify === undefined || !verifies) await watch(this.#verifier.settleMs)
    else await this.#verifier.settle(this.#contextOf(revision), watch, this.#mayHang)
  }

  /** Reports the program's health on this revision, so that the agent knows it before the acknowledgement. */
  async #checkHealth(revision: RenderedRevision, target: Target): Promise<void> {
    const { monitor } = this.#options
    if (monitor === undefined || this.#isEnding) return
    await monitor.check(() => this.#contextOf(this.#written ?? revision).environment)
    // The process may have crashed during the probe.
    await target.watch(0)
  }

  /** Before the first good revision, only a process that was already running has files to restore. */
  #canRestore(rejected: RenderedRevision, { hasChanged }: ReplacedFiles): boolean {
    const good = this.#lastGood
    return good === undefined ? !this.#options.hasCommand && hasChanged : !isSameRevision(good, rejected)
  }

  /**
   * Restores the last good revision without waiting for central's rollback, which a policy may delay or never start.
   * Resolves with the failure, if there is one.
   */
  async #restore(rejected: RenderedRevision, replaced: ReplacedFiles, target: Target): Promise<unknown> {
    const good = this.#lastGood
    let failure: unknown
    const what = good === undefined ? 'the previous files' : `revision ${good.revision}`
    this.#activeValues = good?.values
    this.#setWritten(good)
    await this.#runRestore(what, async () => {
      if (good === undefined) await replaced.restore()
      else await this.#files.write(good)
      await this.#activate(target, good ?? rejected, true).catch((thrown: unknown) => {
        failure = thrown
        throw thrown
      })
      this.#options.warn(`restored ${what}`)
    })
    return failure
  }

  /** A failure is a warning. If a file could not be written, the drift monitor retries through `rewrite`. */
  async #runRestore(what: string, restore: () => Promise<void>, isRetry = false): Promise<void> {
    const { warn, onWritten } = this.#options
    try {
      await restore()
      if (isRetry) warn('the files of the rejected revision are no longer on disk')
    } catch (thrown) {
      const mayRetry = isKonorError(thrown, 'KONOR_RUN_FILE_FAILED')
      if (!isRetry || !mayRetry)
        warn(`could not restore ${what}: ${thrown instanceof Error ? thrown.message : String(thrown)}`)
      if (!mayRetry) return
      // An earlier failed restore leads to the last good files, and this one only to the rejected ones.
      this.#failedRestore ??= () => this.#runRestore(what, restore, true)
      if (!isRetry) onWritten?.(this.#written?.files ?? [])
    }
  }

  #contextOf({ variables }: RenderedRevision): HookContext {
    const { clock, ending, outputMask } = this.#options
    const kept = variablesKeptFromHooks(variables)
    if (kept.length > 0)
      this.warnOnce(
        `hooks do not receive ${listKeys(kept)} from the entries, because it selects the code that runs`,
      )
    return { environment: hookEnvironment(this.#options, variables), clock, ending, outputMask }
  }
}

async function checkInPlace(check: StagedCheck): Promise<void> {
  const environment = { ...check.environment, ...newFileVariables(check.files.map(file => file.path)) }
  const failure = await runHook('check', check.script, { ...check, environment })
  if (failure !== undefined) throw failure
}
