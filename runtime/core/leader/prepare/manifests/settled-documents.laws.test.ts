import { deepStrictEqual, ok, strictEqual } from 'node:assert'
import test from 'ava'
import * as fc from 'fast-check'
import { isKonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { KINDS } from '../../../../kinds.ts'
import type { ApplyOptions } from '../../../contract/writes.ts'
import { parseManifests } from '../../../manifest/parse-manifests.ts'
import { ROOT, TestCore } from '../../core.test.kit.ts'
import { declarationOf, inputOf } from '../../input-of.ts'
import { prepareApply, prepareEntries } from '../prepare-apply.ts'
import { prepareUndo } from '../undo/prepare-undo.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 1_000 : 12

/** Each field of the repository has two values. A commit flips one of them. */
const FIELDS = [
  'value',
  'unusedValue',
  'setLabels',
  'layers',
  'groupLabels',
  'groupNamespace',
  'groupPolicy',
  'policyOption',
  'policyNamespace',
  'schema',
] as const
type Field = (typeof FIELDS)[number]

function filesWith(flipped: ReadonlySet<Field>): string {
  const of = (field: Field, first: string, second: string): string => (flipped.has(field) ? second : first)
  const group = `sets: ${of('layers', '[/a/app]', '[/a/app, /a/more]')}, policy: ${of('groupPolicy', 'own', 'eventual')}`
  return manifests(
    'Namespace /a { approvals: 0, roles: { viewer: [one] } }',
    'Namespace /b { approvals: 0, roles: { viewer: [other] } }',
    `Schema /a/schema { schema: { maxProperties: ${of('schema', '8', '9')} } }`,
    `Policy own@${of('policyNamespace', '/a', '/b')} { uses: strong, with: { applyTimeout: ${of('policyOption', '1m', '2m')} } }`,
    `ConfigSet /a/app { entries: { limit: ${of('value', '1', '2')}, color: red } }`,
    `ConfigSet /a/more { entries: { pool: ${of('unusedValue', '1', '2')} } }`,
    `Group web@${of('groupNamespace', '/a', '/b')} { ${group} }`,
  )
    .replace('"path":"/a/app"', `$&,"labels":{"tier":"${of('setLabels', 'x', 'y')}"}`)
    .replace('"name":"web"', `$&,"labels":{"tier":"${of('groupLabels', 'x', 'y')}"}`)
}

type Step =
  | { readonly do: 'merge'; readonly flip: Field | undefined; readonly options: ApplyOptions }
  | { readonly do: 'edit' | 'accept' | 'reject' | 'undo' }

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({
    do: fc.constant('merge' as const),
    flip: fc.constantFrom(...FIELDS, undefined, undefined),
    options: fc.constantFrom({}, { keepEdits: true }, { keepEdits: true, skipRejected: true }),
  }),
  fc.record({ do: fc.constantFrom('edit', 'accept', 'accept', 'accept', 'reject', 'undo') }),
)

/** Flips every field in a cluster at rest, so that no seed can miss one. */
const EACH_FIELD: Step[] = FIELDS.flatMap(flip => [{ do: 'merge', flip, options: {} }, { do: 'accept' }])

test('an apply gives the same state with and without skipping the settled documents', async t => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 6, maxLength: 16 }), async steps => {
      const [fast, plain] = [await Cluster.start(true), await Cluster.start(false)]
      try {
        for (const one of steps) {
          strictEqual(await fast.perform(one), await plain.perform(one))
          deepStrictEqual(fast.state(), plain.state())
        }
        t.is(plain.skipped, 0)
        t.true(fast.skipped > 0)
      } finally {
        await Promise.all([fast.core.stop(), plain.core.stop()])
      }
    }),
    {
      numRuns: RUNS,
      seed: Number(process.env['KONOR_SEED'] ?? 1),
      examples: [[EACH_FIELD]],
    },
  )
})

class Cluster {
  readonly core: TestCore
  /** The number of documents that its applies took as settled. */
  skipped = 0
  readonly #hasShortcut: boolean
  readonly #flipped = new Set<Field>()
  #lastJob = ''

  private constructor(core: TestCore, hasShortcut: boolean) {
    this.core = core
    this.#hasShortcut = hasShortcut
  }

  static async start(hasShortcut: boolean): Promise<Cluster> {
    const cluster = new Cluster(await TestCore.start(), hasShortcut)
    await cluster.#merge({})
    await cluster.core.joinAs(ROOT, 'web', 'n1')
    await cluster.perform({ do: 'accept' })
    await cluster.#merge({})
    return cluster
  }

  /** Returns the code of the error, if the step is refused. */
  async perform(one: Step): Promise<string | undefined> {
    try {
      await this.#perform(one)
      return undefined
    } catch (thrown) {
      // If the clusters refused the plain merges, they would agree without testing anything.
      if (!isKonorError(thrown) || (one.do === 'merge' && !one.options.keepEdits)) throw thrown
      return thrown.code
    } finally {
      await this.core.quiet()
    }
  }

  /** Of a job, only the state counts, because it lists the settled documents in another form. */
  state(): Record<string, unknown> {
    const { view } = this.core.leader
    const declared = ['configset', 'group', 'policy', 'namespace', 'schema'].flatMap(kind => {
      const records = view.list(kind)
      ok(records.length > 0, `the cluster has a ${kind}`)
      return records
    })
    const state = Object.fromEntries([
      ...declared.map(one => [one.address, [one.snapshot.value, one.snapshot.context]]),
      ...view.list('job').map(one => [one.address, one.snapshot.value]),
    ])
    // An undefined field equals an absent one.
    return JSON.parse(JSON.stringify(state))
  }

  async #perform(one: Step): Promise<unknown> {
    const { core } = this
    if (one.do === 'merge') {
      if (one.flip && !this.#flipped.delete(one.flip)) this.#flipped.add(one.flip)
      return this.#merge(one.options)
    }
    if (one.do === 'edit') {
      const request = core.request('config.change', {}, ROOT)
      this.#lastJob = request.id
      const change = { path: '/a/app', set: { limit: 3 }, remove: [] }
      return core.leader.submit(preparation => prepareEntries(preparation, request, change))
    }
    if (one.do === 'undo') {
      const request = { ...core.request('job.undo', {}, ROOT), undoes: this.#lastJob }
      return core.leader.submit(preparation => prepareUndo(preparation, request))
    }
    const { lastRevision } = core.group('web')
    if (one.do === 'reject') return core.rejected('web', lastRevision, 'n1')
    await core.report('n1', 'web', { revision: lastRevision, phase: 'staged' }, lastRevision - 1)
    await core.quiet()
    return core.applied('web', lastRevision, 'n1')
  }

  /** The publication of a request prepares the same manifests, but never skips one. */
  async #merge(options: ApplyOptions): Promise<void> {
    const documents = parseManifests([{ file: 'git.yaml', text: filesWith(this.#flipped) }], KINDS)
    const request = this.core.request(this.#hasShortcut ? 'apply' : 'request.publish', options, ROOT)
    let skipped = 0
    await this.core.leader.submit(preparation => {
      const prepared = prepareApply(preparation, request, documents)
      skipped = prepared.from?.settled?.size ?? 0
      const body = { ...declarationOf(prepared.input), action: 'apply' }
      return { ...prepared, input: inputOf(ROOT, 'declare', body) }
    })
    this.skipped += skipped
    this.#lastJob = request.id
    await this.core.quiet()
  }
}
