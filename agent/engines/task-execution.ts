import { createReadStream, existsSync, statSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { Delivery } from '../../actors/domain/delivery.ts'
import {
  diagnosticText,
  noteText,
  countChanges,
  isDestructive,
  type PlanNote,
} from '../../actors/domain/engine-plan.ts'
import { clipText } from '../../runtime/network/links/clip-text.ts'
import {
  DIAGNOSTICS_MAX,
  failedByOutage,
  LOG_LINE_LENGTH_MAX,
  LOG_LINES_MAX,
  OUTPUTS_BYTES_MAX,
  PLAN_TIMEOUT_MS,
  type Progress,
  STATE_LENGTH_MAX,
  type Task,
  type TaskResult,
  OUTPUT_NAMES_MAX,
  PLAN_CHANGES_MAX,
  PLAN_NOTES_MAX,
  PLAN_TEXT_LENGTH_MAX,
  type PlanResult,
} from '../../runtime/network/links/runner-protocol.ts'
import { DIAGNOSTIC_LENGTH_MAX } from '../../actors/domain/message-bounds.ts'
import { sealValue, type ValueKey } from '../../runtime/lib/sealing/value-key.ts'
import type { RunEnd } from './engine-process.ts'
import { diagnosticsOf, type Engine, EngineFailure, type EnginePlan, type EngineContext } from './engine.ts'
import { Secrets } from './secrets.ts'
import type { WorkDir, StoredResult } from './work-dir.ts'
import { sealPart } from '../../runtime/lib/sealing/engine-state.ts'

/** Polling interval for the state and log of an apply. */
const WATCH_MS = 250
/** Maximum output to read for the log while an apply runs. */
const WATCHED_BYTES_MAX = 4 * 1024 * 1024
/** Maximum output to read, from the end, after an apply has finished. */
const READ_BYTES_MAX = 64 * 1024 * 1024
const WITHHELD_NOTICE = 'output is withheld until the end, so that secrets in it can be redacted'

export type Report = Pick<Progress, 'log' | 'state' | 'isStateTooLarge' | 'kept' | 'delivery' | 'result'>

export interface TaskOptions {
  readonly task: Task
  readonly engine: Engine
  readonly workDir: WorkDir
  /** Aborts when the task must stop early. */
  readonly stop: AbortSignal
  report(report: Report): void
}

/** These fields hold the product's own keywords. */
const KEYWORD_FIELDS = new Set(['action', 'kind'])
const OUTPUT_NAME_LENGTH_MAX = 1_024

/**
 * Executes one task on a runner and reports its result. Everything that it reports is redacted or sealed.
 *
 * An apply starts at most once, because the start is recorded on disk first (write-ahead). After a crash, the same
 * task waits for any process that is still running, and then inspects the result.
 */
export class TaskExecution {
  readonly #options: TaskOptions
  readonly #secrets = new Secrets()
  #log: readonly string[] = []
  #state: string | undefined
  #stateDigest: string | undefined
  #delivery: Delivery | undefined
  #isStateTooLarge = false
  #kept: string | undefined

  constructor(taskOptions: TaskOptions) {
    this.#options = taskOptions
    this.#secrets.add(taskOptions.task.secrets)
  }

  async run(): Promise<void> {
    const { task, report } = this.#options
    if (task.do === 'watch')
      return report({
        log: [],
        result: await this.#awaitMerge().catch((thrown: unknown) => this.#failed(thrown)),
      })
    const result = await (task.do === 'apply'
      ? this.#apply().catch((thrown: Error) => this.#unknown(thrown.message))
      : this.#plan().catch((thrown: unknown) => this.#failed(thrown)))
    await this.#readDelivery()
    const [isStateTooLarge, kept] = [this.#isStateTooLarge && task.do !== 'preview', this.#kept]
    report({
      ...this.#progressReport(),
      ...(isStateTooLarge && { isStateTooLarge }),
      ...(kept !== undefined && { kept }),
      result,
    })
  }

  #progressReport(): Report {
    const [log, state, delivery] = [this.#log, this.#state, this.#delivery]
    return { log, ...(state !== undefined && { state }), ...(delivery && { delivery }) }
  }

  async #readDelivery(): Promise<void> {
    const { engine, workDir, stop } = this.#options
    const seen = await engine.delivery?.(workDir.engineContext(stop)).catch(() => undefined)
    if (seen === undefined) return
    const [argocd] = this.#redacted(seen.argocd ? [seen.argocd] : [])
    this.#delivery = { ...seen, ...(argocd && { argocd }) }
  }

  async #plan(): Promise<TaskResult> {
    const { task, engine, workDir, stop } = this.#options
    // An apply that central abandoned may still be running. The plan must use its final state.
    await workDir.apply.ended(stop)
    await workDir.stopLeftoverPlans()
    await workDir.adoptState()
    // A state that is too large for central must not block a change that shrinks it.
    if (task.do === 'plan') await this.#mirrorStateOrWarn()
    await workDir.saveRecord({ lease: task.lease })
    await workDir.refuseForgottenState()
    await workDir.apply.removeFiles()
    await workDir.layOut()
    const engineContext = workDir.engineContext(AbortSignal.any([stop, AbortSignal.timeout(PLAN_TIMEOUT_MS)]))
    const known = await this.#collectSecrets(engineContext)
    const made = await engine.plan(engineContext, task.isDestroy)
    // Store the secrets with the plan. A restarted agent may watch the apply, and cannot query the engine meanwhile.
    const plan = { ...made, secrets: [...made.secrets, ...known.secrets] }
    this.#secrets.add(plan.secrets)
    const text = this.#secrets.redact(plan.text)
    this.#appendLog([
      ...(text === '' ? ['nothing to do'] : text.split('\n')),
      ...(plan.notes ?? []).map(noteText),
    ])
    await workDir.saveRecord({ lease: task.lease, planned: { task: task.id, plan } })
    return planReport(
      task.do === 'preview' ? withOutputDrift(plan) : plan,
      engine,
      this.#secrets,
      task.stateKeys,
    )
  }

  async #apply(): Promise<TaskResult> {
    const { task, workDir } = this.#options
    const record = await workDir.record()
    const { lease, planned, applied } = record
    if (applied?.task === task.id && applied.result !== undefined) {
      this.#log = applied.log ?? []
      await this.#cleanUp(applied.result).catch((thrown: Error) =>
        this.#appendLog([`warning: ${thrown.message}`]),
      )
      this.#delivery = applied.delivery
      await this.#mirrorStateOrWarn()
      this.#kept = (await workDir.tree.sealKept()).sealed
      return fromStored(applied.result)
    }
    if (lease !== task.lease || planned?.task !== task.planTask)
      return this.#unknown('this runner no longer has the plan, so the progress of the apply is unknown')
    await workDir.saveRecord({ ...record, applied: { task: task.id } })
    const result = await this.#execute(planned.plan).catch((thrown: unknown) => {
      if (thrown instanceof EngineFailure) return this.#failed(thrown)
      throw thrown
    })
    await this.#readDelivery()
    if (!task.isDestroy)
      await this.#copyKeptFiles().catch((thrown: Error) => this.#appendLog([`warning: ${thrown.message}`]))
    const ended = { log: this.#log, delivery: this.#delivery, result: toStored(result) }
    await workDir.saveRecord({
      lease,
      // Central requests the same plan again after the merge or the outage.
      ...((result.is === 'proposed' || failedByOutage(result)) && { planned }),
      applied: { task: task.id, ...ended },
    })
    await this.#cleanUp(result)
    return result
  }

  async #awaitMerge(): Promise<TaskResult> {
    const { task, engine, workDir, stop, report } = this.#options
    const { lease, planned, applied } = await workDir.record()
    const delivery = applied?.delivery
    if (lease !== task.lease || planned?.task !== task.planTask || !engine.merges || !delivery?.proposal)
      return { is: 'cut-off', unknown: [] }
    const { branch } = delivery.proposal
    let hasProblem: boolean | undefined
    await engine.merges.wait(workDir.engineContext(stop), problem => {
      // Central records each report, and the text of an error can differ each time.
      if (hasProblem === (problem !== undefined)) return
      hasProblem = problem !== undefined
      const [shown] = this.#redacted(problem === undefined ? [] : [{ problem }])
      report({ log: [], delivery: { ...delivery, proposal: { branch, ...shown } } })
    })
    return { is: 'merged' }
  }

  /** Runs after the result is recorded. A crash can interrupt it, so a repeated task runs it again. */
  async #cleanUp({ is }: Pick<TaskResult, 'is'>): Promise<void> {
    const { task, workDir } = this.#options
    await (task.isDestroy && is === 'done' ? workDir.clear() : workDir.apply.removeFiles())
  }

  async #execute(plan: EnginePlan): Promise<TaskResult> {
    const { task, engine, workDir, stop } = this.#options
    this.#secrets.add(plan.secrets)
    const newEngineContext = (): EngineContext => workDir.engineContext(AbortSignal.timeout(PLAN_TIMEOUT_MS))
    if (plan.isEmpty) return this.#mirrorState().then(() => this.#done(newEngineContext()))
    let end = await this.#watch(plan)
    if (end.is === 'not-started' && !stop.aborted) {
      await workDir.apply.start(engine.applyCommand(newEngineContext(), task.isDestroy), true)
      end = await this.#watch(plan)
    }
    const engineContext = newEngineContext()
    await workDir.repairState()
    const { hasOutputs } = await this.#collectSecrets(engineContext)
    const { lines, isWhole } = await lastLinesOf(workDir.apply.stdout)
    const succeeded = end.is === 'exited' && end.code === 0
    if (!succeeded || !hasOutputs) this.#secrets.addLikelySecrets(lines)
    this.#showApply(lines, plan, true)
    // A failure to mirror the state must not hide the apply's outcome.
    await (succeeded ? this.#mirrorState() : this.#mirrorStateOrWarn())
    if (end.is === 'not-started') return { is: 'cut-off', unknown: [] }
    if (end.is === 'lost') return { is: 'cut-off', unknown: this.#redacted(plan.changes) }
    if (succeeded) return this.#done(engineContext)
    if (end.is === 'exited' && engine.merges?.isAwaited(engineContext, end.code)) return { is: 'proposed' }
    if (end.is === 'exited' && engine.isCleanExit(end.code, lines))
      throw new EngineFailure(engine.diagnostics(engineContext, lines, end.code))
    this.#appendLog([`${task.engine} was stopped before it finished`])
    const unknown = isWhole
      ? await engine.changesWithUnknownOutcome(engineContext, lines, plan)
      : plan.changes
    return { is: 'cut-off', unknown: this.#redacted(unknown) }
  }

  /** Waits for the apply, and meanwhile reports each new state and log line. */
  async #watch(plan: EnginePlan): Promise<RunEnd> {
    const { workDir, stop, report } = this.#options
    const ending = workDir.apply.ended(stop)
    for (;;) {
      const end = await Promise.race([ending, setTimeout(WATCH_MS)])
      if (end !== undefined) return end
      const before = this.#progressKey()
      // A full disk must not end the wait. The apply continues, and the final mirror reports the error.
      await this.#mirrorState().catch(() => undefined)
      this.#showApply(await linesOf(workDir.apply.stdout, { end: WATCHED_BYTES_MAX }), plan, false)
      await this.#readDelivery()
      if (this.#progressKey().some((now, at) => now !== before[at])) report(this.#progressReport())
    }
  }

  /** Returns the values whose change triggers a report. Excludes the observation time. */
  #progressKey(): readonly unknown[] {
    const { commit, argocd } = this.#delivery ?? {}
    const status = JSON.stringify({ ...argocd, seenAtMs: 0 })
    return [this.#state, this.#log.length, this.#log.at(-1), commit, status]
  }

  /** The log is append-only, because users follow it live. */
  #showApply(lines: readonly string[], { makesSecrets }: EnginePlan, isOver: boolean): void {
    const read = (isOver ? lines : lines.slice(0, -1)).flatMap(
      line => this.#options.engine.readLine(line) ?? [],
    )
    const held = makesSecrets ? read.filter(({ isFree }) => isFree) : []
    const atOnce = read.flatMap(line =>
      !makesSecrets || !line.isFree ? line.text : line === held[0] ? WITHHELD_NOTICE : [],
    )
    this.#log = []
    this.#appendLog([...atOnce, ...(isOver ? held.map(({ text }) => text) : [])])
  }

  #appendLog(lines: readonly string[]): void {
    const all = [...this.#log, ...lines]
    const half = LOG_LINES_MAX / 2
    const kept =
      all.length <= LOG_LINES_MAX
        ? all
        : [...all.slice(0, half), `(${all.length - LOG_LINES_MAX + 1} lines omitted)`, ...all.slice(1 - half)]
    this.#log = kept.map(line => clipText(this.#secrets.redact(line), LOG_LINE_LENGTH_MAX))
  }

  async #mirrorState(): Promise<void> {
    const { workDir } = this.#options
    const state = await workDir.completeState()
    if (state === undefined || digestOfBytes(state) === this.#stateDigest) return
    const sealed = workDir.sealed(state)
    this.#isStateTooLarge = sealed.length > STATE_LENGTH_MAX
    if (this.#isStateTooLarge)
      throw new EngineFailure([
        { summary: `the state is too large for central and is stored only in ${workDir.stateFile}` },
      ])
    this.#state = sealed
    this.#stateDigest = digestOfBytes(state)
  }

  async #copyKeptFiles(): Promise<void> {
    const { sealed, leftOut } = await this.#options.workDir.tree.sealKept()
    this.#kept = sealed
    if (leftOut.length > 0)
      this.#appendLog([
        `warning: central has no copy of these files, so they exist only on this runner: ${leftOut.join(', ')}`,
      ])
  }

  async #mirrorStateOrWarn(): Promise<void> {
    await this.#mirrorState().catch((thrown: Error) => this.#appendLog([`warning: ${thrown.message}`]))
  }

  /** An engine may have no outputs before the first apply or after a failed one. */
  async #collectSecrets(engineContext: EngineContext) {
    const { engine } = this.#options
    const outputs = await engine.outputs(engineContext).catch(() => undefined)
    const sensitive = Object.values(outputs ?? {}).filter(({ isSensitive }) => isSensitive)
    const secrets = [...(await engine.secrets(engineContext)), ...sensitive.map(({ value }) => value)]
    this.#secrets.add(secrets)
    return { secrets, hasOutputs: outputs !== undefined }
  }

  async #done(engineContext: EngineContext): Promise<TaskResult> {
    const { engine, task } = this.#options
    const found = task.isDestroy ? {} : await engine.outputs(engineContext)
    // An engine does not know that an input was sealed, and may return it as a plain output.
    const given = new Secrets({})
    for (const secret of task.secrets ?? []) given.addDistinctive(secret)
    const entries = Object.entries(found).map(([output, { value, isSensitive }]) => {
      const name = `${task.prefix}${output}`
      refuseUnencodable(name, value)
      return [
        name,
        isSensitive || given.appearsIn(JSON.stringify(value))
          ? sealValue(task.outputKey, name, value)
          : value,
      ] as const
    })
    const outputs = encodeCanonical(Object.fromEntries(entries))
    if (outputs.length <= OUTPUTS_BYTES_MAX) return { is: 'done', outputs }
    throw new EngineFailure([
      { summary: `the apply succeeded, but its outputs exceed ${OUTPUTS_BYTES_MAX} bytes` },
    ])
  }

  /** The result when the runner itself fails, as with a full disk, and cannot determine what the apply did. */
  #unknown(why: string): TaskResult {
    const { path, isDestroy } = this.#options.task
    return {
      is: 'cut-off',
      unknown: this.#redacted([{ address: path, action: isDestroy ? 'destroy' : 'change', why }]),
    }
  }

  #failed(thrown: unknown): TaskResult {
    const summary = `timed out after ${PLAN_TIMEOUT_MS / 60_000} minutes`
    const all = (thrown as Error).name === 'TimeoutError' ? [{ summary }] : diagnosticsOf(thrown)
    const diagnostics = this.#redacted(all.slice(0, DIAGNOSTICS_MAX))
    this.#appendLog(diagnostics.map(one => `error: ${diagnosticText(one)}`))
    return { is: 'failed', diagnostics }
  }

  #redacted<Item extends object>(items: readonly Item[]): readonly Item[] {
    return redactItems(items, this.#options.engine, this.#secrets)
  }
}

/** The last element is the unterminated line, which is usually empty. */
async function linesOf(file: string, range: { start: number } | { end: number }): Promise<readonly string[]> {
  if (!existsSync(file)) return []
  const lines: string[] = []
  const input = createReadStream(file, { ...range, encoding: 'utf8' })
  let isEnded = true
  input.on('data', text => (isEnded = String(text).endsWith('\n')))
  for await (const line of createInterface({ input, crlfDelay: Infinity })) lines.push(line)
  return isEnded ? [...lines, ''] : lines
}

async function lastLinesOf(file: string) {
  const start = Math.max(0, (statSync(file, { throwIfNoEntry: false })?.size ?? 0) - READ_BYTES_MAX)
  return { lines: await linesOf(file, { start }), isWhole: start === 0 }
}

/** The error does not quote the value, which may be a secret. */
function refuseUnencodable(name: string, value: CborValue): void {
  try {
    encodeCanonical({ [name]: value })
  } catch {
    const summary = `the apply succeeded, but output ${name} is not a valid configuration value: return very large numbers as strings`
    throw new EngineFailure([{ summary }])
  }
}

function toStored(result: TaskResult): StoredResult {
  return result.is === 'done'
    ? { is: 'done', outputs: Buffer.from(result.outputs).toString('base64') }
    : result
}

function fromStored(result: StoredResult): TaskResult {
  return result.is === 'done'
    ? { is: 'done', outputs: Uint8Array.from(Buffer.from(result.outputs, 'base64')) }
    : result
}

/** Builds the plan report for central: masked for users, and sealed without masks for rules. */
function planReport(
  plan: EnginePlan,
  engine: Engine,
  secrets: Secrets,
  keys: readonly ValueKey[],
): PlanResult {
  const approvalsFirst = (one: PlanNote, other: PlanNote): number =>
    Number(!one.needsApproval) - Number(!other.needsApproval)
  const real = {
    changes: [
      ...plan.changes.filter(isDestructive),
      ...plan.changes.filter(one => !isDestructive(one)),
    ].slice(0, PLAN_CHANGES_MAX),
    notes: (plan.notes ?? []).toSorted(approvalsFirst).slice(0, PLAN_NOTES_MAX),
  }
  const shown = {
    changes: redactItems(real.changes, engine, secrets),
    notes: redactItems(real.notes, engine, secrets),
  }
  const json = JSON.stringify(real)
  const { stableOutputs, outputNames } = plan
  const hasNames =
    outputNames !== undefined &&
    outputNames.length <= OUTPUT_NAMES_MAX &&
    outputNames.every(name => name.length <= OUTPUT_NAME_LENGTH_MAX)
  return {
    is: 'planned',
    counts: countChanges(plan.changes),
    changes: shown.changes,
    text: clipText(secrets.redact(plan.text), PLAN_TEXT_LENGTH_MAX),
    ...(shown.notes.length > 0 && { notes: shown.notes }),
    ...(hasNames && { outputNames }),
    ...(hasNames && stableOutputs && { stableOutputs }),
    ...(json !== JSON.stringify(shown) && { unmasked: sealPart(keys, 'plan', Buffer.from(json)) }),
  }
}

/** Masks and clips the texts of changes, notes or diagnostics. */
function redactItems<Item extends object>(
  items: readonly Item[],
  engine: Engine,
  secrets: Secrets,
): readonly Item[] {
  const inName = (text: string): string => secrets.redactName(text)
  const mask = (name: string, text: string): string => {
    if (name !== 'address') return secrets.redact(text)
    return engine.valuesInAddress === undefined
      ? inName(text)
      : text.replaceAll(engine.valuesInAddress, inName)
  }
  const field = ([name, value]: [string, unknown]): [string, unknown] => [
    name,
    typeof value === 'string' && !KEYWORD_FIELDS.has(name)
      ? clipText(mask(name, value), DIAGNOSTIC_LENGTH_MAX)
      : value,
  ]
  return items
    .slice(0, PLAN_CHANGES_MAX)
    .map(item => Object.fromEntries(Object.entries(item).map(field)) as Item)
}

/**
 * A data source can change an output without changing a resource. Only previews and drift checks count that as a
 * change, so that a repeated deploy still delivers the output. Central recognizes these addresses, and relies on them
 * never appearing together with a resource.
 */
function withOutputDrift(plan: EnginePlan): EnginePlan {
  const { changes, outdatedOutputs = [] } = plan
  if (changes.length > 0) return plan
  return { ...plan, changes: outdatedOutputs.map(name => ({ address: `output.${name}`, action: 'change' })) }
}
