import { readdirSync, readFileSync } from 'node:fs'
import process from 'node:process'
import test from 'ava'
import { startPlatform } from '../../../simulations/end-to-end/platform.test.kit.ts'
import { engineConformance } from '../conformance.test.kit.ts'
import { clusterTests, ENGINES, helm, job, map, NAME, summarize } from './engines.test.kit.ts'
import type { KubeObject } from './objects.ts'
import { definitionOf, startOperator } from './operator.test.kit.ts'

const { withCluster, api, start } = clusterTests(test)

for (const name of ['helm', 'kubernetes', 'crossplane'] as const)
  engineConformance(withCluster, name, ENGINES[name], (t, log) => startOperator(t, api, log))

/** Kills the helm upgrade in this namespace, which only this test uses. */
function killHelm(namespace: string): void {
  const commandOf = (pid: string): string => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8')
    } catch {
      return ''
    }
  }
  const [pid] = readdirSync('/proc').filter(
    one => commandOf(one).startsWith(`${helm}\0upgrade`) && commandOf(one).includes(namespace),
  )
  if (pid === undefined) throw new Error('no helm runs')
  process.kill(Number(pid), 'SIGKILL')
}

for (const name of ['helm', 'kubernetes'] as const) {
  withCluster(
    `${name}: a removed object is destroyed, and a manual change blocks a new operation`,
    async t => {
      const { world, plan, apply, having } = await start(t, name, [
        map('a'),
        map('b', '{ x: "1", z: "2" }'),
        map('c'),
      ])
      await plan()
      t.is(await summarize(apply()), 'done')
      const fewer = having([map('a'), map('b', '{ x: "1" }')])
      t.is(await summarize(plan({}, fewer)), 'destroy ConfigMap/c, change ConfigMap/b')
      t.is(await summarize(apply()), 'done')
      t.is(await api.call('GET', `${world.core}/configmaps/c`), undefined)
      await api.call('PATCH', `${world.core}/configmaps/a`, { data: { color: 'red' } })
      await api.call('DELETE', `${world.core}/configmaps/b`)
      t.regex(await summarize(plan({ note: 'x' }, fewer)), /change ConfigMap\/a, add ConfigMap\/b/)
      t.regex(
        await summarize(apply()),
        /^ConfigMap\/a: conflict: by-hand has set \.data\.color.*--force-conflicts/,
      )
      t.like(await api.call('GET', `${world.core}/configmaps/a`), { data: { color: 'red' } })
      t.is(await api.call('GET', `${world.core}/configmaps/b`), undefined, 'nothing else was done')
      await plan({ note: 'x' }, { ...fewer, flags: { forceConflicts: true } })
      t.is(await summarize(apply()), 'done')
      t.is(await summarize(plan({ note: 'x' }, fewer)), '')
    },
  )

  withCluster(`${name}: a foreign object is not taken over, even if it appears after the plan`, async t => {
    const { world, plan, apply } = await start(t, name, [map('a')])
    await plan()
    await api.call('POST', `${world.core}/configmaps`, { metadata: { name: 'a' } })
    t.regex(
      await summarize(apply()),
      /^ConfigMap\/a: it already exists and does not belong to this deployment/,
    )
    t.regex(await summarize(plan()), /does not belong to this deployment|cannot be imported/)
    t.deepEqual(world.effects(), [])
  })

  withCluster(`${name}: a Secret's data appears in no plan, log or error`, async t => {
    const secret = (value: string) =>
      `{ apiVersion: v1, kind: Secret, metadata: { name: s }, stringData: { key: ${value} } }`
    const { plan, apply, having, reports } = await start(t, name, [secret('first-hush')])
    await plan()
    await apply()
    t.is(await summarize(plan({}, having([secret('second-hush')]))), 'change Secret/s')
    t.regex(
      await summarize(plan({}, having([secret('[third-hush]').replace('stringData', 'data')]))),
      /Secret\/s/,
    )
    t.notRegex(JSON.stringify(reports), new RegExp(`hush|${btoa('second-hush').slice(0, 12)}`))
  })

  withCluster(
    `${name}: a retry waits again for readiness, and a deletion waits until objects are gone`,
    async t => {
      const { world, plan, apply, logged, having } = await start(t, name)
      world.set('hold')
      await plan({}, having([], { timeout: '1s' }))
      t.regex(await summarize(apply()), /Database\/.*timed out after 1 s/)
      await plan()
      const again = summarize(apply())
      await logged(/waiting for Database.*Ready is False/)
      world.unset('hold')
      t.is(await again, 'done')
      world.set('hold')
      await plan({}, { isDestroy: true })
      const deleting = summarize(apply())
      await logged(/still exists, blocked by the finalizers .*test\.example\/data/)
      world.unset('hold')
      t.is(await deleting, 'done')
      t.is(await api.call('GET', `${world.own}/databases/${NAME}`), undefined)
    },
  )
}

withCluster('kubernetes: creates its namespace, and creates a CRD before its objects', async t => {
  const { plan, apply, having } = await start(t, 'kubernetes')
  const objects = ['{ apiVersion: test.example/v1, kind: Cache }', JSON.stringify(definitionOf('Cache'))]
  const order = { ...having(objects), options: {} }
  t.regex(
    await summarize(plan({}, order)),
    /^add Namespace\/konor-\w+, add CustomResourceDefinition.*add Cache\/NAME$/,
  )
  t.is(await summarize(apply()), 'done')
  t.is(await summarize(plan({}, order)), '')
})

withCluster('kubernetes: a runner without the state finds its objects and deletes them', async t => {
  const { plan, apply, move } = await start(t, 'kubernetes')
  await plan()
  await apply()
  move()
  t.is(await summarize(plan()), '')
  await apply()
  t.is(await summarize(plan({}, { isDestroy: true })), 'destroy Database/NAME')
})

withCluster(
  "an operation uses its chosen engine's options, and its upgrade survives an agent restart",
  async t => {
    const { apply, offer, runner, order, ended, deployment, until } = await startPlatform(t, 'helm')
    const world = await startOperator(t, api, () => 'password is')
    const engines = [
      { helm: 'db', where: { env: 'prod' }, namespace: 'other', runners: 'runners' },
      { helm: 'db', runners: 'runners', ...world.options() },
    ]
    const misplaced = { ...offer, engines: [{ terraform: 'db', timeout: '1m' }] }
    t.regex(
      (await apply('Offer', { name: 'postgres' }, misplaced)).detail ?? '',
      /timeout.*is supported only for helm/,
    )
    await apply('Offer', { name: 'postgres' }, { ...offer, engines })
    const first = await runner('r1', 'runners')
    t.like(await ended(await order()), { state: 'succeeded' })
    world.set('hold')
    const job = await order({ note: 'x' })
    const databases = async () =>
      (await api.call<{ items: KubeObject[] }>('GET', `${world.own}/databases`)) ?? { items: [] }
    await until('the upgrade is under way', databases, ({ items }) => items[0]?.spec?.['note'] === 'x')
    process.kill(first.pid, 'SIGKILL')
    await runner()
    world.unset('hold')
    t.like(await ended(job), { state: 'succeeded' })
    t.like(await deployment(), { state: 'ready', outputs: { host: 'small.db.example' } })
    t.deepEqual(world.effects(), ['made'])
  },
)

withCluster('helm: the second plan of a chart with a random value is empty', async t => {
  const { plan, apply } = await start(t, 'helm', [map('a', '{ salt: {{ randAlpha 9 | quote }} }')])
  await plan()
  await apply()
  t.is(await summarize(plan()), '')
})

withCluster(
  'helm: a killed install restarts as a destructive change, and a killed upgrade loses nothing',
  async t => {
    const { world, plan, apply, logged, having } = await start(t, 'helm')
    const kill = async (): Promise<void> => {
      await plan({}, having([job('stuck')]))
      const applying = apply()
      await logged(/waiting for Job\/stuck: it has not completed/)
      killHelm(world.namespace)
      t.deepEqual((await applying).result, { is: 'cut-off', unknown: [] })
    }
    await kill()
    t.is(await summarize(plan()), 'replace release/NAME, replace Database/NAME, destroy Job/stuck')
    t.is(await summarize(apply()), 'done')
    await kill()
    t.is(await summarize(plan({ note: 'x' })), 'destroy Job/stuck, change release/NAME, change Database/NAME')
    t.is(await summarize(apply()), 'done')
    t.is(await summarize(plan({ note: 'x' })), '')
    t.deepEqual(world.effects(), ['made', 'destroyed', 'made'])
  },
)

withCluster('helm: a foreign pending revision is not modified, even if it has our labels', async t => {
  const { world, plan, apply } = await start(t, 'helm')
  await plan()
  await apply()
  const name = (revision: number): string => `sh.helm.release.v1.${NAME}.v${revision}`
  const first = await api.call<KubeObject>('GET', `${world.core}/secrets/${name(1)}`)
  const labels = { ...first?.metadata.labels, version: '2', status: 'pending-upgrade' }
  await plan({ note: 'x' })
  await api.call('POST', `${world.core}/secrets`, { ...first, metadata: { name: name(2), labels } })
  t.regex(await summarize(apply()), /has changed since the plan was created/)
  for (const isDestroy of [false, true])
    t.regex(
      await summarize(plan({}, { isDestroy })),
      /revision 2 is pending-upgrade and was started outside Konorkestra/,
    )
})

withCluster('crossplane: the log and the result report the first resource that is not synced', async t => {
  const { world, plan, apply, logged, having } = await start(t, 'crossplane')
  await plan()
  await apply()
  const refs = (...names: string[]) => ({
    crossplane: {
      resourceRefs: names.map(name => ({ apiVersion: 'test.example/v1', kind: 'Part', name })),
    },
  })
  for (const [name, status, spec] of [
    ['network', 'True', {}],
    ['inner', 'True', refs('disk')],
    ['disk', 'False', {}],
    ['user', 'False', {}],
  ] as const) {
    await api.call('POST', `${world.own}/parts`, {
      apiVersion: 'test.example/v1',
      kind: 'Part',
      metadata: { name },
      spec,
    })
    const conditions = [{ type: 'Synced', status, reason: 'ReconcileError', message: `no ${name} in eu-1` }]
    await api.call('PATCH', `${world.own}/parts/${name}/status`, { status: { conditions } })
  }
  await api.call('PATCH', `${world.own}/databases/${NAME}`, { spec: refs('network', 'inner', 'user') })
  t.is(await summarize(plan({}, having([], { timeout: '1s' }))), '')
  t.regex(
    await summarize(apply()),
    /^Part\/disk: Synced is False: ReconcileError: no disk in eu-1: timed out after/,
  )
  await logged(/waiting for Part\/disk/)
  t.regex(await summarize(plan({}, having([map('a')]))), /expected one composite resource/)
})

withCluster("crossplane: a resource's status counts only for its newest generation", async t => {
  const { world, plan, apply, having } = await start(t, 'crossplane')
  await plan()
  await apply()
  const ref = { apiVersion: 'test.example/v1', kind: 'Part' }
  const synced = (observedGeneration: number) =>
    api.call('PATCH', `${world.own}/parts/disk/status`, {
      status: { conditions: [{ type: 'Synced', status: 'True', observedGeneration }] },
    })
  await api.call('POST', `${world.own}/parts`, { ...ref, metadata: { name: 'disk' }, spec: { size: 1 } })
  await synced(1)
  await api.call('PATCH', `${world.own}/parts/disk`, { spec: { size: 2 } })
  await api.call('PATCH', `${world.own}/databases/${NAME}`, {
    spec: { resourceRefs: [{ ...ref, name: 'disk' }] },
  })
  await plan({}, having([], { timeout: '1s' }))
  t.regex(await summarize(apply()), /^Part\/disk: its controller has not observed generation 2 yet/)
  await synced(2)
  await plan()
  t.is(await summarize(apply()), 'done')
})

withCluster('crossplane: a composed Deployment must roll out, and an update warns of deletions', async t => {
  const { world, plan, apply, having } = await start(t, 'crossplane')
  t.notRegex(JSON.stringify(await plan()), /may replace or delete/)
  await apply()
  const [ref, labels] = [{ apiVersion: 'apps/v1', kind: 'Deployment' }, { app: 'web' }]
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } }
  await api.call('POST', `${world.own.replace('test.example', 'apps')}/deployments`, {
    ...ref,
    metadata: { name: 'web' },
    spec: { selector: { matchLabels: labels }, template },
  })
  await api.call('PATCH', `${world.own}/databases/${NAME}`, {
    spec: { resourceRefs: [{ ...ref, name: 'web' }] },
  })
  t.regex(JSON.stringify(await plan({ note: 'new' }, having([], { timeout: '1s' }))), /may replace or delete/)
  t.regex(await summarize(apply()), /^Deployment\/web: /)
})

withCluster(
  'crossplane: an unsynced composite is reported before its resources, with the cause from its events',
  async t => {
    const { world, plan, apply, having } = await start(t, 'crossplane')
    await plan()
    await apply()
    const ref = { apiVersion: 'test.example/v1', kind: 'Part' }
    const add = async (name: string, spec: object, message: string) => {
      await api.call('POST', `${world.own}/parts`, { ...ref, metadata: { name }, spec })
      const status = { conditions: [{ type: 'Synced', status: 'False', message }] }
      return api.call<KubeObject>('PATCH', `${world.own}/parts/${name}/status`, { status })
    }
    await add('disk', {}, 'an earlier error')
    const inner = await add('inner', { resourceRefs: [{ ...ref, name: 'disk' }] }, 'Unsynced resources: user')
    await api.call('POST', `${world.core}/events`, {
      metadata: { name: 'rejected' },
      involvedObject: { ...ref, name: 'inner', namespace: world.namespace, uid: inner?.metadata.uid },
      type: 'Warning',
      message: 'User "a" is invalid: spec.key: Invalid value: "hush-hush": too short',
    })
    await api.call('PATCH', `${world.own}/databases/${NAME}`, {
      spec: { resourceRefs: [{ ...ref, name: 'inner' }] },
    })
    await plan({}, having([], { timeout: '1s' }))
    t.regex(
      await summarize(apply()),
      /^Part\/inner: .*Unsynced.*spec\.key: Invalid value: \(sensitive\): too short/,
    )
  },
)

withCluster(
  "crossplane: a claim's deletion asks Crossplane to wait, and names the remaining resource",
  async t => {
    const { world, plan, apply, having } = await start(t, 'crossplane')
    await plan()
    await apply()
    const [ref, claim] = [{ apiVersion: 'test.example/v1', kind: 'Part' }, `${world.own}/databases/${NAME}`]
    await api.call('POST', `${world.own}/parts`, { ...ref, metadata: { name: 'disk' } })
    await api.call('PATCH', claim, {
      spec: { compositeDeletePolicy: 'Background', resourceRef: { ...ref, name: 'disk' } },
    })
    world.set('hold')
    await plan({}, { ...having([], { timeout: '1s' }), isDestroy: true })
    t.regex(await summarize(apply()), /^Part\/disk: it still exists/)
    t.like(await api.call('GET', claim), { spec: { compositeDeletePolicy: 'Foreground' } })
  },
)

withCluster('helm: an output that a controller has changed is outdated until the next apply', async t => {
  const { world, plan, apply, lastPlan, reports } = await start(t, 'helm')
  await plan()
  await apply()
  await api.call('PATCH', `${world.core}/secrets/${NAME}-app`, { stringData: { password: 'second-hush' } })
  t.is(await summarize(plan()), '')
  t.deepEqual(lastPlan()?.outdatedOutputs, ['password'])
  t.is(await summarize(apply()), 'done')
  await plan()
  t.true(lastPlan()?.isEmpty)
  t.notRegex(JSON.stringify(reports), /second-hush/)
})
