/*
 * Random requests, writes, undos and rejections race with publications. The oracle is the diff that each reviewer read.
 * It shares no code with the stored review. Odd seeds run without the watch, so only the publication's check protects.
 */
import test, { type ExecutionContext } from 'ava'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import type { DiffView } from '../../../core/contract/views.ts'
import type { RequestContent } from '../../../core/contract/writes.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { pinnedEntries } from '../../../core/leader/committed-values.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { versionOfJob, versionsAt } from '../../../core/leader/job-scope.ts'
import { GROUPS, MINUTE } from '../../../core/leader/pipeline.test.kit.ts'
import type { Pin } from '../../../../actors/domain/revision.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { withBlobs } from './preview.ts'
import { edit, files, REVIEWER, startReviews } from './reviews.test.kit.ts'
import { watchReviews } from './writes.test.kit.ts'

/**
 * Seed 36 has a group that the first plan omits. In seed 68, a request adds a group beside stopped values.
 * Seeds over 100 also edit requests during their review.
 */
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 36, 68, 101, 102]
const ROUNDS = 40
const KEYS = ['pool', 'color', 'a', 'b', 'c', 'd', 'pin', 'token']
const SEALED = new Set(['pin', 'token'])

type Values = Readonly<Record<string, CborValue | undefined>>

type Kit = Awaited<ReturnType<typeof startReviews>>

class History {
  /** The reviewed diff of each publishing job. */
  readonly published = new Map<string, DiffView>()
  /** The keys that each job may deliver. */
  readonly keysOf = new Map<string, readonly string[]>()
  readonly #kit: Kit
  readonly #editsAfterReview: boolean
  readonly #random: SeededRandom
  readonly #approved: { readonly id: string; readonly diff: DiffView }[] = []
  #git: Values = { pool: 1, color: 'red' }
  #count = 0

  constructor(kit: Kit, seed: number) {
    this.#kit = kit
    this.#editsAfterReview = seed > 100
    this.#random = new SeededRandom(`reviews ${seed}`)
  }

  /** The author sometimes edits a request after its reviewer has read the diff. */
  async review(): Promise<void> {
    if (this.#approved.length > 3) return
    const { writes } = this.#kit
    const { id } = await writes.createRequest(this.#content(), ROOT)
    const { review } = await writes.stepRequest(id, 'submit', {}, ROOT)
    const diff = await writes.requestDiff(id, REVIEWER.principal, review)
    if (this.#editsAfterReview && this.#random.integer(3) === 0)
      await writes.editRequest(id, this.#content(), ROOT)
    await writes.stepRequest(id, 'approve', { ...(review && { review }) }, REVIEWER)
    this.#approved.push({ id, diff })
  }

  async act(): Promise<unknown> {
    const { pipeline, core, writes, write } = this.#kit
    const draw = this.#random.integer(40)
    if (draw < 13) return this.#publish()
    if (draw < 18) {
      const content = this.#content()
      return this.keysOf.set(
        await write(content),
        content.changes[0] ? Object.keys(content.changes[0].set) : KEYS,
      )
    }
    if (draw < 21)
      return this.keysOf.set((await writes.undoJob([...this.keysOf.keys()].at(-1) ?? 'none', ROOT)).id, KEYS)
    if (draw < 22)
      return core.apply(
        manifests(`Group extra${this.#count++} { sets: [/base], policy: eventual }`),
        {},
        ROOT,
      )
    if (draw < 30)
      return core.group('dev').candidate && pipeline.reject('dev').then(() => pipeline.accept('dev'))
    return draw < 38 ? pipeline.accept(...GROUPS) : pipeline.wait(31 * MINUTE)
  }

  async #publish(): Promise<void> {
    const [request] = this.#approved.splice(this.#random.integer(2), 1)
    if (request === undefined) return
    const job = await this.#kit.publish(request.id, this.#random.integer(8) === 0)
    this.published.set(job, request.diff)
    this.keysOf.set(
      job,
      shownIn(request.diff).map(({ key }) => key),
    )
  }

  #content(): RequestContent {
    const keys = [this.#random.pick(KEYS), this.#random.pick(KEYS)].slice(this.#random.integer(2))
    const set = Object.fromEntries(keys.map(key => [key, `value-${this.#count++}`]))
    if (this.#random.integer(3) === 0)
      return edit(
        set,
        keys.filter(key => SEALED.has(key)),
      )
    const branch = {
      ...this.#git,
      ...set,
      ...(this.#random.integer(6) === 0 && { [this.#random.pick(KEYS)]: undefined }),
    }
    if (this.#random.integer(3) === 0) this.#git = branch
    const added = `Group added${this.#count} { sets: [/base], policy: eventual, after: { groups: [dev] } }`
    return files(
      branch,
      this.#random.pick([{}, { keepEdits: true }, { keepEdits: true, skipRejected: true }]),
      ...(this.#random.integer(10) === 0 ? [added] : []),
    )
  }
}

function shownIn({ sets, groups }: DiffView): DiffView['sets'][number]['changes'] {
  return [...sets, ...groups].flatMap(({ changes }) => changes)
}

function ignoreRefusal(thrown: unknown): void {
  if (!(thrown instanceof KonorError)) throw thrown
}

function plaintext({ core }: Kit, key: string, value: CborValue | undefined): CborValue | undefined {
  return isSealed(value) ? core.leader.seals.open('/base', key, value) : value
}

async function valuesAt(kit: Kit, pin: Pin | undefined): Promise<Values> {
  const entries = pin ? await withBlobs(kit.core.leader, one => pinnedEntries(one, pin)) : {}
  return Object.fromEntries(KEYS.map(key => [key, plaintext(kit, key, entries[key])]))
}

/** A publication declares only reviewed changes, from the reviewed old values, and for the reviewed groups. */
async function checkDeclared(t: ExecutionContext, kit: Kit, job: string, diff: DiffView): Promise<void> {
  const { view } = kit.core.leader
  const own = versionOfJob(view, job, '/base')
  if (own === undefined) return
  const before = await valuesAt(
    kit,
    versionsAt(view, '/base').find(one => one.version === own.version - 1),
  )
  const after = await valuesAt(kit, own)
  const { edits, createdSeq } = kit.core.job(job)
  // An edit also drops rolled-back values from the head. `checkDelivered` covers those keys.
  for (const key of (edits?.[0]?.set ?? KEYS).filter(one => before[one] !== after[one])) {
    const shown = diff.sets[0]?.changes.find(one => one.key === key)
    t.deepEqual(
      [shown?.before, shown?.after].map(one => plaintext(kit, key, one as CborValue)),
      [before[key], after[key]],
      `${job} declares ${key}`,
    )
  }
  for (const group of view.list('group').map(one => contextOf(one)))
    if ((group.createdSeq ?? 0) < createdSeq)
      t.true(
        diff.groups.some(one => one.group === group.name),
        `${job} reaches ${group.name}`,
      )
}

/** A publication's rollout has only reviewed values, and those of the other jobs that are still `open`. */
async function checkDelivered(
  t: ExecutionContext,
  kit: Kit,
  history: History,
  name: string,
  open: readonly string[],
): Promise<void> {
  const { candidate, committed } = kit.core.group(name)
  const diff = history.published.get(candidate?.job ?? '')
  if (!candidate || candidate.kind === 'restore' || diff === undefined) return
  const [before, after] = [
    await valuesAt(kit, committed?.pins['/base']),
    await valuesAt(kit, candidate.pins['/base']),
  ]
  const carried = open.flatMap(job => (job === candidate.job ? [] : (history.keysOf.get(job) ?? [])))
  for (const key of KEYS.filter(one => before[one] !== after[one] && !carried.includes(one)))
    t.true(
      shownIn(diff).some(
        one => one.key === key && plaintext(kit, key, one.after as CborValue) === after[key],
      ),
      `${candidate.job} delivers ${key} to ${name}`,
    )
}

for (const seed of SEEDS)
  test.serial(`a publication delivers only what its reviewer saw: seed ${seed}`, async t => {
    const kit = await startReviews(t)
    const { core } = kit
    if (seed % 2 === 0) watchReviews(core)
    const history = new History(kit, seed)
    const openJobs = (): string[] =>
      core.leader.view.list('job').flatMap(one => (isDone(one) ? [] : contextOf(one).id))
    for (let round = 0; round < ROUNDS; round++) {
      await history.review().catch((thrown: unknown) => {
        ignoreRefusal(thrown)
        t.false(
          isKonorError(thrown, 'KONOR_REQUEST_STALE'),
          `a new request is never stale: ${String(thrown)}`,
        )
      })
      const [checked, revisions, open] = [history.published.size, kit.pipeline.revisions(), openJobs()]
      await Promise.all([history.act(), history.act()].map(one => one.catch(ignoreRefusal)))
      await core.quiet()
      for (const [job, diff] of [...history.published].slice(checked)) await checkDeclared(t, kit, job, diff)
      for (const name of GROUPS.filter((one, index) => core.group(one).lastRevision !== revisions[index]))
        await checkDelivered(t, kit, history, name, [...open, ...openJobs()])
    }
    t.true(history.published.size >= 3, 'refusing every publication is no solution')
  })

for (const seed of [1, 2, 3, 4])
  test.serial(`one publisher returns a layer only with its reviewed values: seed ${seed}`, async t => {
    const { core, writes, approved, publish } = await startReviews(t)
    const random = new SeededRandom(`layers ${seed}`)
    for (let round = 0; round < 5; round++) {
      const [name, path] = [`ledger${round}`, `/trial${round}`]
      const group = (sets: string): string => `Group ${name} { sets: [${sets}], policy: eventual }`
      await core.apply(
        manifests(`ConfigSet ${path} { entries: { limit: 1 } }`, group(`/prod, ${path}`)),
        {},
        ROOT,
      )
      await core.quiet()
      const reviewed = core.group(name).committed?.pins[path]?.digest
      const sources = [{ file: 'git.yaml', text: manifests(group('/prod')) }]
      const removal = await publish(await approved({ changes: [], sources }))
      const set = (limit: number) => writes.changeEntries({ path, set: { limit }, remove: [] }, REVIEWER)
      const undo = () => writes.undoJob(removal, REVIEWER)
      const acts = [
        () => set(random.pick([1, 2])),
        undo,
        () => writes.rollback(name, 1, REVIEWER),
        () => writes.rollout(name, 'retry', REVIEWER),
      ]
      const first = round === 0 ? undo : () => set(999)
      for (const act of [first, ...Array.from({ length: 8 }, () => random.pick(acts))]) {
        await act().catch(ignoreRefusal)
        await core.quiet()
        const running = core.group(name).committed?.pins[path]?.digest
        // An unchanged layer must return.
        if (running !== undefined || round === 0) t.is(running, reviewed, name)
      }
    }
  })
