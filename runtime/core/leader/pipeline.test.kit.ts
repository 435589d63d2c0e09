import type { ExecutionContext } from 'ava'
import type { GroupRevision } from '../../../actors/group/context.ts'
import { createReads } from '../../server/central/reads/create-reads.ts'
import { checkFinalState } from './check-invariants.ts'
import { readsOf, writesOf } from '../../server/central/writes/writes.test.kit.ts'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { mapInBlob } from '../manifest/canonical-entries.ts'
import { ADMIN, TestCore } from './core.test.kit.ts'
import { checkInvariants } from './invariants.test.kit.ts'

export const MINUTE = 60_000
export const GROUPS = ['dev', 'staging', 'prod']

export const ENVIRONMENTS = manifests(
  'ConfigSet /base { entries: { pool: 1, color: red } }',
  ...GROUPS.map(name => `ConfigSet /${name} { entries: { name: ${name} } }`),
  'Group dev { sets: [/base, /dev], policy: eventual }',
  'Group staging { sets: [/base, /staging], policy: eventual, after: { groups: [dev] } }',
  'Group prod { sets: [/base, /prod], policy: eventual, after: { groups: [staging], soak: 30m } }',
)

/** Three environments at revision 1, each with one node that has the group's name. */
export class Pipeline {
  core: TestCore
  readonly writes: ReturnType<typeof writesOf>

  constructor(core: TestCore) {
    this.core = core
    this.writes = writesOf(core)
  }

  static async start(t?: ExecutionContext): Promise<Pipeline> {
    const pipeline = new Pipeline(await TestCore.start())
    t?.teardown(() => {
      checkInvariants(pipeline.core.kernel.state)
      return pipeline.core.stop()
    })
    await pipeline.core.apply(ENVIRONMENTS)
    for (const name of GROUPS) await pipeline.core.join(name, name)
    await pipeline.accept(...GROUPS)
    return pipeline
  }

  async set(path: string, set: Record<string, number | string>, more = {}): Promise<string> {
    const { id } = await this.writes.changeEntries(
      { path, set, remove: [], ...more },
      { ...ADMIN, message: 'why' },
    )
    await this.core.quiet()
    return id
  }

  async undo(job: string): Promise<string> {
    const { id } = await this.writes.undoJob(job, ADMIN)
    await this.core.quiet()
    return id
  }

  async declared(path = '/base') {
    return { ...(await createReads(readsOf(this.core)).path(path)).entries }
  }

  view(job: string) {
    return createReads(readsOf(this.core)).job(job)
  }

  /** Lets every node apply every revision, until the soaks have ended. */
  async finish(): Promise<void> {
    for (let round = 0; round < 16; round++) {
      await this.accept(...GROUPS, ...GROUPS)
      await this.wait(5 * MINUTE)
    }
    checkFinalState(this.core.kernel.state)
  }

  /** One key's value in each group. */
  valuesOf(key: string) {
    return Promise.all(GROUPS.map(async name => (await this.values(name))[key]))
  }

  /** Each group's node applies the newest revision. */
  async accept(...groups: string[]): Promise<void> {
    for (const name of groups) {
      await this.core.applied(name, this.core.group(name).lastRevision, name)
      await this.core.quiet()
    }
  }

  async reject(name: string): Promise<void> {
    await this.core.rejected(name, this.core.group(name).lastRevision, name)
    await this.core.quiet()
  }

  async wait(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= MINUTE / 2) {
      this.core.clock.advanceBy(Math.min(left, MINUTE / 2))
      await this.core.quiet()
    }
  }

  /** Starts a change that has passed dev and staging, and is soaking. */
  async soaking(): Promise<string> {
    const job = await this.set('/base', { pool: 2 })
    await this.accept('dev', 'staging')
    return job
  }

  /** The values of the group's newest revision. */
  async values(name: string) {
    return this.#entriesOf(name, this.core.group(name).candidate ?? this.core.group(name).committed)
  }

  committed(name: string) {
    return this.#entriesOf(name, this.core.group(name).committed)
  }

  async #entriesOf(name: string, revision: GroupRevision | null) {
    const bytes = revision && (await this.core.journal.getBlob(revision.digest))
    if (!bytes) throw new Error(`${name} has no revision`)
    return { ...mapInBlob(bytes) }
  }

  reason(job: string, group: string) {
    return this.core.job(job).outcomes.find(one => one.group === group)?.reason
  }

  revisions(): number[] {
    return GROUPS.map(name => this.core.group(name).lastRevision)
  }
}
