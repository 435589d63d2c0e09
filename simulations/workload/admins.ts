import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../runtime/core/contract/caller.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { type AdminRequest, requestOf } from './request-of.ts'
import { writeLargeValue } from './bulk.ts'
import { contend, raiseAlert, writeFromOldState } from './contend.ts'
import type { AdminOperation, OperationOf } from './admin-operation.ts'
import { describeOperation } from './describe-operation.ts'
import { performRelease } from './releases.ts'
import { runOnTarget } from './run-on-target.ts'
import {
  requestTwice,
  joinWithTakenName,
  joinWithExpiredToken,
  type AdminContext,
  redeclare,
  rejoin,
  type Repetition,
} from './edge-operations.ts'
import { causeOutage, declareGroup, traceJob } from './soak-operations.ts'
import { type KeyOperation, RegisterRaces } from './register-race.ts'

/** Delay between attempts of a request, and the maximum number of attempts. */
const RETRY_MS = 700
const TRIES_MAX = 100

/** A response within this time gets no trace line. */
const SOON_MS = 1_000

type Outcome = Pick<OperationResult, 'job' | 'index' | 'refusal' | 'warnings'>

/** The result of one operation, as its admin sees it. */
export interface OperationResult {
  readonly operation: AdminOperation
  /** When the operation began and ended, in true time. */
  readonly period?: { readonly fromMs: number; readonly toMs: number }
  /** The job that the operation created. */
  readonly job?: string
  /** `TIMELINE-SEQ` of the record that accepted the operation. */
  readonly index?: string
  /** The warnings in the response. */
  readonly warnings?: readonly string[]
  /** The error code. With `KONOR_CLI_UNREACHABLE`, the outcome is unknown. */
  readonly refusal?: string
}

/** Sends a request with the operation's retry behaviour. `part` distinguishes the operation's requests. */
export type RetryingRequest = <Answer>(
  operation: AdminOperation,
  sendWithRetry: AdminRequest<Answer>,
  part?: string,
) => Promise<Answer>

/** Runs a plan's operations concurrently, each at its scheduled time. */
export class Admins {
  readonly results: OperationResult[] = []
  readonly repetitions: Repetition[] = []
  readonly #cluster: Cluster
  readonly #races: RegisterRaces
  readonly #context: AdminContext
  readonly #tokens: string[] = []
  #inProgress = 0
  #isStopped = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    const sendWithRetry: RetryingRequest = (operation, work, part) => this.#request(operation, work, part)
    this.#races = new RegisterRaces(cluster, sendWithRetry)
    this.#context = { cluster, sendWithRetry, wait: ms => cluster.admin.wait(ms) }
  }

  /** The history of reads and swaps on the raced keys. */
  get operations(): readonly KeyOperation[] {
    return this.#races.operations
  }

  /** Number of operations in progress. */
  get underWay(): number {
    return this.#inProgress
  }

  schedule(operations: readonly AdminOperation[]): void {
    for (const operation of operations)
      this.#cluster.world.after(operation.atMs, () => {
        if (!this.#isStopped) void this.run(operation)
      })
  }

  /** Prevents further operations from starting. */
  stop(): void {
    this.#isStopped = true
  }

  /** Runs one operation now, even after `stop`. */
  async run(operation: AdminOperation): Promise<void> {
    const { world } = this.#cluster
    const requestedAtMs = world.nowMs
    const who = operation.by ?? 'admin'
    world.record(who, describeOperation(operation), 'turn')
    this.#inProgress++
    const outcome = await this.#outcome(operation)
    this.#inProgress--
    this.results.push({ operation, period: { fromMs: requestedAtMs, toMs: world.nowMs }, ...outcome })
    this.#traceResponse(who, operation, requestedAtMs, outcome)
  }

  /** Traces a rejected or slow response. The journal's lines already cover jobs that were accepted promptly. */
  #traceResponse(who: string, { id, kind }: AdminOperation, requestedAtMs: number, outcome: Outcome): void {
    const { world } = this.#cluster
    const { job, refusal, warnings = [] } = outcome
    for (const warning of warnings) world.record(who, `${id} got a warning: ${warning}`)
    if (refusal !== undefined) world.record(who, `${id} was rejected: ${refusal}`)
    else if (kind !== 'outage' && kind !== 'silence' && world.nowMs - requestedAtMs > SOON_MS)
      world.record(who, `${id} was accepted${job === undefined ? '' : `: job ${job}`}`)
    else world.trace.record(world.nowMs, `${id} ${job ?? ''}`, who)
  }

  async #outcome(operation: AdminOperation): Promise<Outcome> {
    try {
      const answer = await this.#perform(operation)
      if (!isJob(answer)) return {}
      // Checkers excuse a key, group or job that a warning names. The warning about an undone value excuses nothing.
      const warnings = (answer.warnings ?? []).filter(text => !/ repeats an? \S+ change of /.test(text))
      return { job: answer.id, index: answer.index, warnings }
    } catch (error) {
      return { refusal: isKonorError(error) ? error.code : `an unexpected exception: ${String(error)}` }
    }
  }

  #perform(operation: AdminOperation): Promise<unknown> {
    switch (operation.kind) {
      case 'leave':
      case 'stop-process':
        return this.#operate(operation)
      case 'join-node':
        return this.#join(operation)
      case 'freeze':
        return this.#freeze(operation)
      case 'revoke-token':
        return this.#revoke(operation)
      case 'undo-job':
        return this.#undo(operation)
      case 'outage':
        return causeOutage(this.#context, operation)
      case 'declare-group':
        return declareGroup(this.#context, operation)
      case 'get-job':
        return traceJob(this.#context, operation, this.#jobOf(operation.of))
      case 'release':
      case 'recover':
      case 'cancel-job':
      case 'rollback-soak':
      case 'relayer':
      case 'relabel':
      case 'silence':
        return performRelease(this.#context, operation, id => this.#jobOf(id))
      case 'race':
        return this.#races.race(operation)
      case 'twice':
        return requestTwice(this.#context, operation).then(
          repetition => void this.repetitions.push(repetition),
        )
      case 'late-token':
        return joinWithExpiredToken(this.#context, operation)
      case 'join-again':
        return joinWithTakenName(this.#context, operation)
      case 'rejoin':
        return rejoin(this.#context, operation)
      case 'delete-group':
        return redeclare(this.#context, operation)
      case 'bulk':
        return writeLargeValue(this.#context, operation)
      case 'contend':
        return contend(this.#context, operation)
      case 'old-write':
        return writeFromOldState(this.#context, operation)
      case 'alarm':
        return raiseAlert(this.#context, operation)
      case 'control':
      case 'cancel':
      case 'retry-job':
        return operation.look === undefined
          ? this.#request(operation, requestOf(operation))
          : runOnTarget(this.#context, operation, operation.look)
      default:
        return this.#request(operation, requestOf(operation))
    }
  }

  async #request<Answer>(
    operation: AdminOperation,
    sendWithRetry: AdminRequest<Answer>,
    part = '',
  ): Promise<Answer> {
    const key = operation.id + part
    const caller: Caller = {
      principal: `key/${operation.by ?? 'admin'}`,
      scopes: ['admin'],
      idempotencyKey: key,
      requestDigest: digestOf(key),
    }
    for (let tries = 1; ; tries++) {
      try {
        return await this.#cluster.central.request(this.#cluster.admin, control =>
          sendWithRetry(control, caller),
        )
      } catch (error) {
        const mayWork = isKonorError(error) && error.spec.retryable
        if (!mayWork || operation.retryMode === 'once' || tries >= TRIES_MAX) throw error
        await this.#cluster.admin.wait(RETRY_MS)
      }
    }
  }

  async #operate(operation: OperationOf<'leave' | 'stop-process'>): Promise<void> {
    const one =
      operation.kind === 'leave'
        ? this.#cluster.agents.get(operation.node)
        : this.#cluster.processes.get(operation.process)
    const program = one?.program
    let isStopped = false
    void one?.stop().then(() => (isStopped = true))
    await this.#cluster.admin.wait(operation.forMs)
    // A suspended program exits only after it resumes, so wait before restarting it.
    const isThere = (): boolean => program !== undefined && one?.program === program
    for (let tries = 1; tries < TRIES_MAX && !isStopped && isThere(); tries++)
      await this.#cluster.admin.wait(RETRY_MS)
    one?.start()
  }

  async #join(operation: OperationOf<'join-node'>): Promise<void> {
    const tokens: string[] = []
    for (const group of operation.groups) {
      const { id, token } = await this.#request(
        operation,
        (control, caller) => control.createToken(group, { uses: 1 }, caller),
        group,
      )
      this.#tokens.push(id)
      tokens.push(token)
    }
    const processes = operation.groups.map(group => ({ name: `${group}-app`, group }))
    this.#cluster.addNode({ name: operation.node, groups: operation.groups, processes }, tokens)
  }

  async #freeze(operation: OperationOf<'freeze'>): Promise<void> {
    await this.#request(operation, (control, caller) => control.freeze(caller), 'freeze')
    await this.#cluster.admin.wait(operation.forMs)
    await this.#request(
      { ...operation, retryMode: 'retries' },
      (control, caller) => control.thaw(caller),
      'thaw',
    )
  }

  #undo(operation: OperationOf<'undo-job'>): Promise<unknown> {
    const job = this.#jobOf(operation.of)
    return this.#request(operation, (control, caller) => control.undoJob(job, caller))
  }

  #jobOf(operationId: string): string {
    return this.results.find(({ operation }) => operation.id === operationId)?.job ?? 'none'
  }

  async #revoke(operation: OperationOf<'revoke-token'>): Promise<void> {
    const id = this.#tokens[Math.floor(operation.which * this.#tokens.length)]
    if (id !== undefined) await this.#request(operation, (control, caller) => control.revokeToken(id, caller))
  }
}

function isJob(answer: unknown): answer is JobView {
  return (
    typeof answer === 'object' && answer !== null && 'id' in answer && 'groups' in answer && 'plan' in answer
  )
}
