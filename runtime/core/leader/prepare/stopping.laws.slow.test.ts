import test from 'ava'
import fc from 'fast-check'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { checkFinalState } from '../check-invariants.ts'
import { ADMIN } from '../core.test.kit.ts'
import { checkInvariants } from '../invariants.test.kit.ts'
import { GROUPS, MINUTE, Pipeline } from '../pipeline.test.kit.ts'

const group = fc.constantFrom(...GROUPS)
const action = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      do: fc.constant('write' as const),
      path: fc.constantFrom('/base', '/base', '/prod'),
      keys: fc.uniqueArray(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 2 }),
      as: fc.constantFrom('edit', 'edit', 'manifest', 'rollback-all', 'urgent'),
    }),
  },
  { weight: 6, arbitrary: fc.record({ do: fc.constant('accept' as const), group }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('undo', 'cancel'), job: fc.nat(3) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('reject', 'pause', 'retry', 'skip'), group }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('freeze', 'thaw', 'wait') }) },
)
type Action = typeof action extends fc.Arbitrary<infer One> ? One : never

/** Every write has a number of its own, which it gives to all its keys. */
class Writes {
  readonly all: { job: string; value: number; keys: string[] }[] = []
  readonly pipeline: Pipeline

  constructor(pipeline: Pipeline) {
    this.pipeline = pipeline
  }

  async perform(one: Action): Promise<unknown> {
    const { core, writes } = this.pipeline
    if (one.do === 'write') return this.#write(one)
    if (one.do === 'accept') return this.pipeline.accept(one.group)
    if ('job' in one) {
      const write = this.all.at(-1 - one.job)
      if (write === undefined) return undefined
      if (one.do === 'cancel') return writes.cancelJob(write.job, 'abort-and-observe', ADMIN)
      await writes.undoJob(write.job, ADMIN)
      for (const name of GROUPS) {
        const values = await this.pipeline.values(name)
        for (const key of write.keys) if (values[key] === write.value) throw new Error(`${name} keeps ${key}`)
      }
      return undefined
    }
    if (!('group' in one))
      return one.do === 'wait' ? this.pipeline.wait(8 * MINUTE) : core.submit(ADMIN, one.do, {})
    if (one.do === 'reject') return core.group(one.group).candidate && this.pipeline.reject(one.group)
    if (one.do === 'skip') return writes.skipWait(one.group, ADMIN, false)
    return writes.rollout(one.group, one.do, ADMIN)
  }

  async #write({ path, keys: names, as }: Action & { do: 'write' }): Promise<void> {
    const { core } = this.pipeline
    const value = 100 + this.all.length
    const keys = names.map(name => `${path.slice(1)}-${name}`)
    const set = Object.fromEntries(keys.map(key => [key, value]))
    const head = await this.pipeline.declared(path)
    const before = await Promise.all(GROUPS.map(name => this.pipeline.committed(name)))
    const job =
      as === 'manifest' || as === 'rollback-all'
        ? await core.apply(
            manifests(`ConfigSet ${path} { entries: ${JSON.stringify({ ...head, ...set })} }`),
            {
              onFailure: as === 'manifest' ? 'keep' : as,
            },
          )
        : await this.pipeline.set(path, set, { urgent: as === 'urgent' })
    await core.quiet()
    this.all.push({ job, value, keys })
    if (core.job(job).behind !== undefined) return
    for (const [index, name] of GROUPS.entries()) {
      const { candidate } = core.group(name)
      const values = await this.pipeline.values(name)
      const arriving = Object.keys(values).filter(key => values[key] !== before[index]?.[key])
      if (keys.some(key => arriving.includes(key) && values[key] !== value))
        throw new Error(`a replaced value still rolls out in ${name}`)
      if (as === 'urgent' && candidate?.job === job && arriving.some(key => !keys.includes(key)))
        throw new Error(`an urgent change carries ${arriving.join()} to ${name}`)
    }
  }
}

async function ignoringRefusal(done: Promise<unknown>): Promise<void> {
  try {
    await done
  } catch (thrown) {
    if (!isKonorError(thrown) || !thrown.code.startsWith('KONOR_ENGINE')) throw thrown
  }
}

/** Ends the freeze and every pause, and applies every revision. */
async function heal(pipeline: Pipeline): Promise<void> {
  await pipeline.core.submit(ADMIN, 'thaw', {})
  for (let round = 0; round < 40; round++)
    for (const name of GROUPS) {
      await ignoringRefusal(pipeline.writes.rollout(name, 'resume', ADMIN))
      if (name === 'prod') await ignoringRefusal(pipeline.writes.skipWait(name, ADMIN, false))
      await pipeline.accept(name)
    }
  checkFinalState(pipeline.core.kernel.state)
}

/** Four of these reach the bound on replacements. */
const BUSY: Action = { do: 'write', path: '/base', keys: ['a', 'b'], as: 'edit' }
const histories = fc
  .tuple(fc.constantFrom([], [BUSY, BUSY, BUSY, BUSY]), fc.array(action, { minLength: 6, maxLength: 30 }))
  .map((parts): Action[] => parts.flat())

test('in any order of writes, undos and failures, every job ends, and a success has had its effect', async t => {
  const property = fc.asyncProperty(histories, async actions => {
    const pipeline = await Pipeline.start()
    const writes = new Writes(pipeline)
    try {
      for (const one of actions) {
        await ignoringRefusal(writes.perform(one))
        await pipeline.core.quiet()
        checkInvariants(pipeline.core.kernel.state)
      }
      await heal(pipeline)
      const values = await pipeline.values('prod')
      for (const [index, { job, keys, value }] of writes.all.entries()) {
        const { state, undoneBy } = pipeline.view(job)
        const later = writes.all.slice(index + 1).flatMap(one => one.keys)
        const lost = keys.filter(key => !later.includes(key) && values[key] !== value)
        if (state === 'succeeded' && undoneBy === undefined && lost.length > 0)
          throw new Error(`write ${value} succeeded, but production lacks ${lost.join()}`)
      }
    } finally {
      await pipeline.core.stop()
    }
  })
  await t.notThrowsAsync(fc.assert(property, { numRuns: 30, includeErrorInReport: true }))
})
