// The people and the pipeline of the company. They use only the manual's commands, and those that the product prints.

import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { SubmissionView } from '../../runtime/core/contract/views.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import { manifestDocument, markerKeyOf } from '../cluster/topology.ts'
import { describeValues, type Wanted } from '../drills/incidents/incident-stage.ts'
import type { AdminRequest } from '../workload/request-of.ts'
import type { Change, Ending, PromiseChecker } from './promises.ts'
import { AUTHOR, BILLING, groupsUsing, NAMESPACES, PIPELINE, REVIEWER, SHARED, SHOP } from './setup.ts'

const POLL_MS = 5_000
/** A change takes about five minutes. After this time, a person looks at it. */
const PATIENCE_MS = 20 * 60_000
const REPAIRS_MAX = 8

/** An accepted write, and what it submitted. */
export interface Submitted {
  readonly job: string
  readonly changes: readonly Change[]
}

export function changeOf(path: string, values: Wanted): Change {
  return { values, groups: groupsUsing(path) }
}

export class Operator {
  readonly #cluster: Cluster
  readonly #checker: PromiseChecker
  readonly #repository = new Map<string, Wanted>([
    [SHARED, {}],
    [SHOP, {}],
  ])
  #commands = 0
  #pipeline = 'admin'

  constructor(cluster: Cluster, checker: PromiseChecker) {
    this.#cluster = cluster
    this.#checker = checker
  }

  async requireApprovals(): Promise<void> {
    this.#pipeline = PIPELINE
    for (const name of [AUTHOR, PIPELINE, REVIEWER])
      await this.#run(`key create ${name}`, (control, caller) =>
        control.createApiKey({ name, teams: [name] }, caller),
      )
    await this.#run('apply', (control, caller) =>
      control.apply([{ file: 'teams', text: NAMESPACES }], {}, caller),
    )
  }

  /** Commits values, and applies the repository. Without values, it is a rerun or a merge of code. */
  async merge(path = SHOP, values: Wanted = {}, redeliver?: string): Promise<Submitted> {
    this.#repository.set(path, { ...this.#repository.get(path), ...values })
    const files = [...this.#repository]
    const text = files
      .map(([at, own]) =>
        manifestDocument('ConfigSet', { path: at }, { entries: { [markerKeyOf(at)]: 0, ...own } }),
      )
      .join('')
    const made = await this.#run(
      `merge ${describeValues(values) || 'of code'}`,
      (control, caller) =>
        control.applyOrRequest(
          [{ file: 'config', text }],
          // The routes add these defaults.
          { keepEdits: true, skipRejected: true, ...(redeliver && { redeliver }) },
          caller,
        ),
      this.#pipeline,
    )
    const job = 'job' in made ? made.job.id : await this.#review(made.request.id)
    return { job, changes: files.map(([at, own]) => changeOf(at, own)) }
  }

  /** Approves and publishes the pipeline's request. Returns its job. */
  async #review(id: string): Promise<string> {
    await this.#run(
      'request approve',
      (control, caller) => control.stepRequest(id, 'approve', {}, caller),
      REVIEWER,
    )
    const { job = '' } = await this.#run(
      'request publish',
      (control, caller) => control.publishRequest(id, {}, caller),
      REVIEWER,
    )
    return job
  }

  /** Returns a function that publishes the approved request. That function returns the error if it cannot. */
  async approve(set: Readonly<Record<string, string>>): Promise<() => Promise<Submitted | string>> {
    const changes = [{ path: BILLING, set, remove: [] }]
    const { id } = await this.#run(
      `request create ${describeValues(set)}`,
      (control, caller) => control.createRequest({ changes, sources: [] }, caller),
      AUTHOR,
    )
    for (const [step, user] of [
      ['submit', AUTHOR],
      ['approve', REVIEWER],
    ] as const)
      await this.#run(`request ${step}`, (control, caller) => control.stepRequest(id, step, {}, caller), user)
    return () =>
      this.#run(
        'request publish',
        (control, caller) => control.publishRequest(id, {}, caller),
        REVIEWER,
      ).then(
        ({ job, state }) => (job ? { job, changes: [changeOf(BILLING, set)] } : `the request is ${state}`),
        messageOf,
      )
  }

  async setUrgently(path: string, set: Readonly<Record<string, string>>): Promise<string> {
    const content = { changes: [{ path, set, remove: [] }], sources: [] }
    const { id } = await this.#run(`request create ${describeValues(set)}`, (control, caller) =>
      control.createRequest(content, caller),
    )
    const { job = '' } = await this.#run('request publish --urgent --break-glass', (control, caller) =>
      control.publishRequest(id, { urgent: true, breakGlass: 'outage' }, caller),
    )
    return job
  }

  async undo(job: string): Promise<string> {
    return (await this.#run(`job undo ${job}`, (control, caller) => control.undoJob(job, caller))).id
  }

  /** `konor wait --for=committed`. Returns why it did not succeed. */
  async wait(submitted: Submitted): Promise<string | undefined> {
    const { state, stopped, reason } = await this.#poll(submitted)
    return state === 'committed' ? undefined : (stopped[0]?.text ?? reason ?? 'it is still waiting')
  }

  /** The same wait, for a change that should stop. */
  async ending(submitted: Submitted): Promise<Ending> {
    const { state, reason } = await this.#poll(submitted)
    if (state === 'committed') return 'succeeded'
    return state === 'pending' && reason === undefined ? 'was still running' : 'stopped'
  }

  /** `konor wait --for=succeeded`. Returns why it did not succeed. */
  async waitForOwnKeys(job: string, change: Change): Promise<string | undefined> {
    const { admin, world } = this.#cluster
    for (const untilMs = world.nowMs + PATIENCE_MS; ; await admin.wait(POLL_MS)) {
      const { state, reason, finishedAt, needsPerson } = await this.#cluster.requestWithRetry(async control =>
        control.job(job),
      )
      if (state === 'succeeded') return void (await this.confirm(job, change))
      if (finishedAt !== undefined || needsPerson === true || world.nowMs >= untilMs) return reason ?? state
    }
  }

  /** `konor job show`. */
  async confirm(job: string, change: Change): Promise<void> {
    const { state, note = '' } = await this.#cluster.requestWithRetry(control =>
      control.withDelivery(control.job(job)),
    )
    if (state === 'succeeded') await this.#checker.success([change], note)
  }

  /** Follows the product's advice, until the pipeline is green. A publication takes the pipeline's place. */
  async turnGreen(publication?: Submitted): Promise<void> {
    for (let repairs = 0; repairs < REPAIRS_MAX; repairs++) {
      const { state, stopped } = await this.#poll(publication ?? (await this.merge()))
      if (state === 'committed') return
      const job = /^konor job retry (\w+)$/.exec(stopped[0]?.command ?? '')?.[1]
      const dropped = /--redeliver (\w+)/.exec(stopped[0]?.command ?? '')?.[1]
      if (dropped !== undefined && stopped[0]?.cause !== 'undone') await this.merge(SHOP, {}, dropped)
      else if (job === undefined) await this.#resumeGroups()
      else await this.#run(`job retry ${job}`, (control, caller) => control.retryJob(job, caller))
    }
    throw new Error("the product's advice does not turn the pipeline green")
  }

  async #resumeGroups(): Promise<void> {
    for (const { name } of this.#cluster.topology.groups) {
      const { statuses = [] } = await this.#cluster.requestWithRetry(async control => control.group(name))
      if (statuses.some(({ actions }) => actions.includes('resume')))
        await this.#run(`rollout resume ${name}`, (control, caller) =>
          control.rollout(name, 'resume', caller),
        ).catch(messageOf)
    }
    await this.#cluster.admin.wait(6 * POLL_MS)
  }

  /** Ends early if an awaited job asks for a person. */
  async #poll({
    job,
    changes,
  }: Submitted): Promise<SubmissionView & { readonly reason: string | undefined }> {
    const { admin, world } = this.#cluster
    for (const untilMs = world.nowMs + PATIENCE_MS; ; await admin.wait(POLL_MS)) {
      const { view, blocked, note } = await this.#cluster.requestWithRetry(async control => {
        const found = await control.jobSubmission(job, control.readerOf(adminCaller('admin').principal))
        const awaited = found.waitsFor.map(id => control.job(id))
        return { view: found, blocked: awaited.find(one => one.needsPerson), note: control.job(job).note }
      })
      const output = [note, ...view.lagging.map(({ text }) => text)].join(' ')
      if (view.state === 'committed') await this.#checker.success(changes, output)
      if (view.state !== 'pending' || blocked !== undefined || world.nowMs >= untilMs)
        return { ...view, reason: blocked && (blocked.reason ?? blocked.state) }
    }
  }

  /** Like the CLI, it repeats a command across a failover with the same idempotency key. */
  #run<Answer>(command: string, send: AdminRequest<Answer>, user = 'admin'): Promise<Answer> {
    const idempotencyKey = `command ${++this.#commands}`
    const caller = {
      ...adminCaller(user),
      message: command,
      idempotencyKey,
      requestDigest: digestOf(idempotencyKey),
    }
    this.#cluster.world.record(user, command, 'turn')
    return this.#cluster.requestWithRetry(control => send(control, caller))
  }
}

function messageOf(thrown: unknown): string {
  if (!isKonorError(thrown)) throw thrown
  return thrown.message
}
