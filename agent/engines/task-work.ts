import { createReadStream, existsSync, statSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import type { Delivery } from '../../actors/vocabulary/delivery.ts'
import { type Diagnostic, diagnosticText, noteText } from '../../actors/vocabulary/engine-plan.ts'
import { clipText } from '../../runtime/network/links/clip-text.ts'
import {
  DIAGNOSTICS_MAX,
  LOG_LINE_LENGTH_MAX,
  LOG_LINES_MAX,
  OUTPUTS_BYTES_MAX,
  PLAN_TIMEOUT_MS,
  type Progress,
  STATE_LENGTH_MAX,
  type Task,
  type TaskResult,
} from '../../runtime/network/links/runner-protocol.ts'
import { sealValue } from '../../runtime/lib/sealing/value-key.ts'
import type { RunEnd } from './engine-process.ts'
import { type Engine, EngineFailure, type EnginePlan, type Workplace } from './engine.ts'
import { Secrets } from './secrets.ts'
import type { Site, StoredResult } from './site.ts'
import { masked, planReport } from './plan-report.ts'

/** How often the state and the log of an apply are looked at. */
const WATCH_MS = 250
/** Of an apply's own output so much is read for the log while it runs. */
const WATCHED_BYTES_MAX = 4 * 1024 * 1024
/** And so much, from its end, when it is over. */
const READ_BYTES_MAX = 64 * 1024 * 1024
const HELD = 'output is withheld until the end, so that secrets in it can be redacted'

export type Report = Pick<Progress, 'log' | 'state' | 'isStateTooLarge' | 'kept' | 'delivery' | 'result'>

export interface TaskSetting {
  readonly task: Task
  readonly engine: Engine
  readonly site: Site
  /** Aborts when the task is to end early. */
  readonly stop: AbortSignal
  report(report: Report): void
}

/**
 * One task on a runner, up to the report with its result. Nothing leaves here that is not covered or sealed.
 *
 * An apply is started at most once. Whether it was is on the disk before it starts, so the same task after a crash
 * waits for the program that may still run, and then looks at what that left.
 */
export class TaskWork {
  readonly #setting: TaskSetting
  readonly #secrets = new Secrets()
  #log: readonly string[] = []
  #state: string | undefined
  #stateDigest: string | undefined
  #delivery: Delivery | undefined
  #isStateTooLarge = false
  #kept: string | undefined

  constructor(setting: TaskSetting) {
    this.#setting = setting
    this.#secrets.add(setting.task.secrets)
  }

  async run(): Promise<void> {
    const { task, report } = this.#setting
    const result = await (task.do === 'apply'
      ? this.#apply().catch((thrown: Error) => this.#unknown(thrown.message))
      : this.#plan().catch((thrown: unknown) => this.#failed(thrown)))
    await this.#seeDelivery()
    const [isStateTooLarge, kept] = [this.#isStateTooLarge && task.do !== 'preview', this.#kept]
    report({
      ...this.#soFar(),
      ...(isStateTooLarge && { isStateTooLarge }),
      ...(kept !== undefined && { kept }),
      result,
    })
  }

  #soFar(): Report {
    const [log, state, delivery] = [this.#log, this.#state, this.#delivery]
    return { log, ...(state !== undefined && { state }), ...(delivery && { delivery }) }
  }

  async #seeDelivery(): Promise<void> {
    const { engine, site, stop } = this.#setting
    const seen = await engine.delivery?.(site.workplace(stop)).catch(() => undefined)
    if (seen === undefined) return
    const [argocd] = this.#covered(seen.argocd ? [seen.argocd] : [])
    this.#delivery = { ...seen, ...(argocd && { argocd }) }
  }

  async #plan(): Promise<TaskResult> {
    const { task, engine, site, stop } = this.#setting
    // Central gave up on an apply here, and it may still run: its state is the one to plan on.
    await site.apply.ended(stop)
    await site.endLeftPlans()
    await site.takeState()
    // A state that is too large for central must not keep anybody from making it smaller.
    if (task.do === 'plan') await this.#mirrorOrWarn()
    await site.note({ lease: task.lease })
    await site.refuseForgottenState()
    await site.apply.forget()
    await site.layOut()
    const place = site.workplace(AbortSignal.any([stop, AbortSignal.timeout(PLAN_TIMEOUT_MS)]))
    const known = await this.#learnSecrets(place)
    const made = await engine.plan(place, task.isDestroy)
    // The apply may be watched by another start of the agent, which cannot ask the engine meanwhile.
    const plan = { ...made, secrets: [...made.secrets, ...known.secrets] }
    this.#secrets.add(plan.secrets)
    const text = this.#secrets.cover(plan.text)
    this.#say([...(text === '' ? ['nothing to do'] : text.split('\n')), ...(plan.notes ?? []).map(noteText)])
    await site.note({ lease: task.lease, planned: { task: task.id, plan } })
    return planReport(plan, engine, this.#secrets, task.stateKeys)
  }

  async #apply(): Promise<TaskResult> {
    const { task, site } = this.#setting
    const record = await site.record()
    const { lease, planned, applied } = record
    if (applied?.task === task.id && applied.result !== undefined) {
      this.#log = applied.log ?? []
      this.#delivery = applied.delivery
      await this.#mirrorOrWarn()
      this.#kept = (await site.tree.sealKept()).sealed
      return fromStored(applied.result)
    }
    if (lease !== task.lease || planned?.task !== task.planTask)
      return this.#unknown('this runner no longer has the plan, so the progress of the apply is unknown')
    await site.note({ ...record, applied: { task: task.id } })
    const result = await this.#carryOut(planned.plan).catch((thrown: unknown) => {
      if (thrown instanceof EngineFailure) return this.#failed(thrown)
      throw thrown
    })
    await this.#seeDelivery()
    if (!task.isDestroy)
      await this.#copyKept().catch((thrown: Error) => this.#say([`warning: ${thrown.message}`]))
    const ended = { log: this.#log, delivery: this.#delivery, result: toStored(result) }
    await site.note({ lease, applied: { task: task.id, ...ended } })
    await (task.isDestroy && result.is === 'done' ? site.clear() : site.apply.forget())
    return result
  }

  async #carryOut(plan: EnginePlan): Promise<TaskResult> {
    const { task, engine, site, stop } = this.#setting
    this.#secrets.add(plan.secrets)
    const lookingAt = (): Workplace => site.workplace(AbortSignal.timeout(PLAN_TIMEOUT_MS))
    if (plan.isEmpty) return this.#mirror().then(() => this.#done(lookingAt()))
    let end = await this.#watched(plan)
    if (end.is === 'not-started' && !stop.aborted) {
      await site.apply.start(engine.applying(lookingAt(), task.isDestroy), true)
      end = await this.#watched(plan)
    }
    const place = lookingAt()
    await site.mendState()
    const { hasOutputs } = await this.#learnSecrets(place)
    const { lines, isWhole } = await lastLinesOf(site.apply.stdout)
    const isThrough = end.is === 'exited' && end.code === 0
    if (!isThrough || !hasOutputs) this.#secrets.guessIn(lines)
    this.#showApply(lines, plan, true)
    // A state that cannot be copied must not hide how the apply has ended.
    await (isThrough ? this.#mirror() : this.#mirrorOrWarn())
    if (end.is === 'not-started') return { is: 'cut-off', unknown: [] }
    if (end.is === 'lost') return { is: 'cut-off', unknown: this.#covered(plan.changes) }
    if (isThrough) return this.#done(place)
    if (end.is === 'exited' && engine.isOrderlyEnd(end.code, lines))
      throw new EngineFailure(engine.diagnostics(place, lines, end.code))
    this.#say([`${task.engine} was stopped before it finished`])
    const unknown = isWhole ? await engine.unknownAfter(place, lines, plan) : plan.changes
    return { is: 'cut-off', unknown: this.#covered(unknown) }
  }

  /** Waits for the apply, and reports each new state and line meanwhile. */
  async #watched(plan: EnginePlan): Promise<RunEnd> {
    const { site, stop, report } = this.#setting
    const ending = site.apply.ended(stop)
    for (;;) {
      const end = await Promise.race([ending, setTimeout(WATCH_MS)])
      if (end !== undefined) return end
      const before = this.#news()
      // A full disk must not end the wait: the apply goes on, and the last copy says what is wrong.
      await this.#mirror().catch(() => undefined)
      this.#showApply(await linesOf(site.apply.stdout, { end: WATCHED_BYTES_MAX }), plan, false)
      await this.#seeDelivery()
      if (this.#news().some((now, at) => now !== before[at])) report(this.#soFar())
    }
  }

  /** What is worth a report when it changes. A later look that finds the same is not. */
  #news(): readonly unknown[] {
    const { commit, argocd } = this.#delivery ?? {}
    const said = JSON.stringify({ ...argocd, seenAtMs: 0 })
    return [this.#state, this.#log.length, this.#log.at(-1), commit, said]
  }

  /** Lines only ever come after those that were reported: people follow them. */
  #showApply(lines: readonly string[], { makesSecrets }: EnginePlan, isOver: boolean): void {
    const read = (isOver ? lines : lines.slice(0, -1)).flatMap(
      line => this.#setting.engine.readLine(line) ?? [],
    )
    const held = makesSecrets ? read.filter(({ isFree }) => isFree) : []
    const atOnce = read.flatMap(line =>
      !makesSecrets || !line.isFree ? line.text : line === held[0] ? HELD : [],
    )
    this.#log = []
    this.#say([...atOnce, ...(isOver ? held.map(({ text }) => text) : [])])
  }

  #say(lines: readonly string[]): void {
    const all = [...this.#log, ...lines]
    const half = LOG_LINES_MAX / 2
    const kept =
      all.length <= LOG_LINES_MAX
        ? all
        : [...all.slice(0, half), `(${all.length - LOG_LINES_MAX + 1} lines omitted)`, ...all.slice(1 - half)]
    this.#log = kept.map(line => clipText(this.#secrets.cover(line), LOG_LINE_LENGTH_MAX))
  }

  async #mirror(): Promise<void> {
    const { site } = this.#setting
    const state = await site.wholeState()
    if (state === undefined || digestOfBytes(state) === this.#stateDigest) return
    const sealed = site.sealed(state)
    this.#isStateTooLarge = sealed.length > STATE_LENGTH_MAX
    if (this.#isStateTooLarge)
      throw new EngineFailure([
        { summary: `the state is too large for central and is stored only in ${site.stateFile}` },
      ])
    this.#state = sealed
    this.#stateDigest = digestOfBytes(state)
  }

  async #copyKept(): Promise<void> {
    const { sealed, leftOut } = await this.#setting.site.tree.sealKept()
    this.#kept = sealed
    if (leftOut.length > 0)
      this.#say([
        `warning: central has no copy of these files, so they exist only on this runner: ${leftOut.join(', ')}`,
      ])
  }

  async #mirrorOrWarn(): Promise<void> {
    await this.#mirror().catch((thrown: Error) => this.#say([`warning: ${thrown.message}`]))
  }

  /** Before the first apply, and after one that failed, an engine may have no outputs to tell. */
  async #learnSecrets(place: Workplace) {
    const { engine } = this.#setting
    const outputs = await engine.outputs(place).catch(() => undefined)
    const sensitive = Object.values(outputs ?? {}).filter(({ isSensitive }) => isSensitive)
    const secrets = [...(await engine.secrets(place)), ...sensitive.map(({ value }) => value)]
    this.#secrets.add(secrets)
    return { secrets, hasOutputs: outputs !== undefined }
  }

  async #done(place: Workplace): Promise<TaskResult> {
    const { engine, task } = this.#setting
    const found = task.isDestroy ? {} : await engine.outputs(place)
    // An engine does not know that a value was sealed when it came, and may pass it on as a plain output.
    const given = new Secrets({})
    for (const secret of task.secrets ?? []) given.addDistinctive(secret)
    const entries = Object.entries(found).map(([output, { value, isSensitive }]) => {
      const name = `${task.prefix}${output}`
      refuseUnfit(name, value)
      return [
        name,
        isSensitive || given.isIn(JSON.stringify(value)) ? sealValue(task.outputKey, name, value) : value,
      ] as const
    })
    const outputs = encodeCanonical(Object.fromEntries(entries))
    if (outputs.length <= OUTPUTS_BYTES_MAX) return { is: 'done', outputs }
    throw new EngineFailure([
      { summary: `the apply succeeded, but its outputs exceed ${OUTPUTS_BYTES_MAX} bytes` },
    ])
  }

  /** The runner itself is in trouble, as with a full disk: it cannot say what the apply did. */
  #unknown(why: string): TaskResult {
    const { path, isDestroy } = this.#setting.task
    return {
      is: 'cut-off',
      unknown: this.#covered([{ address: path, action: isDestroy ? 'destroy' : 'change', why }]),
    }
  }

  #failed(thrown: unknown): TaskResult {
    const { name, message } = thrown as Error
    const summary = name === 'TimeoutError' ? `timed out after ${PLAN_TIMEOUT_MS / 60_000} minutes` : message
    const all: readonly Diagnostic[] = thrown instanceof EngineFailure ? thrown.diagnostics : [{ summary }]
    const diagnostics = this.#covered(all.slice(0, DIAGNOSTICS_MAX))
    this.#say(diagnostics.map(one => `error: ${diagnosticText(one)}`))
    return { is: 'failed', diagnostics }
  }

  #covered<Item extends object>(items: readonly Item[]): readonly Item[] {
    return masked(items, this.#setting.engine, this.#secrets)
  }
}

/** The last one is the line that is not ended yet, and mostly empty. */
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

/** The value is not quoted: it may be a secret. */
function refuseUnfit(name: string, value: CborValue): void {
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
