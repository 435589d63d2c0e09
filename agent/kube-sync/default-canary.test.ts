import test from 'ava'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Binding, Copy } from './copies.ts'
import { DefaultCanaries } from './default-canary.ts'
import { GroupCanaries } from './group-canaries.ts'
import { Canary } from './canary.ts'
import type { KubeApi } from './kube-api.ts'

const BINDING: Binding = {
  group: 'shop',
  namespace: 'shop',
  configMap: 'config',
  defaultCanary: { forMs: 120_000 },
}
const SERVICE = { metadata: { name: 'web' }, spec: { selector: { app: 'web' } } }

function deployment(name: string, spec: object = {}): object {
  const labels = { app: name }
  const containers = [{ name: 'app', envFrom: [{ configMapRef: { name: 'config' } }] }]
  const template = { metadata: { labels }, spec: { containers } }
  return {
    metadata: { name, namespace: 'shop' },
    spec: { replicas: 2, selector: { matchLabels: labels }, template, ...spec },
  }
}

function unavailable(status: number): KonorError {
  return new KonorError('KONOR_KUBE_UNAVAILABLE', `HTTP status ${status}`, { details: { status } })
}

/** Lists the objects of each plural, or throws its error. Every pod is refused. */
function apiWith(objects: Record<string, readonly object[] | Error>, events: object[] = []): KubeApi {
  return (async (method: string, path: string, body: object) => {
    const plural = /\/shop\/(\w+)/.exec(path)?.[1] ?? ''
    if (method === 'POST' && plural === 'pods') throw new Error('exceeded quota')
    if (method === 'POST') events.push(body)
    const items = objects[plural] ?? []
    if (items instanceof Error) throw items
    return { metadata: {}, items }
  }) as unknown as KubeApi
}

test('the default canary is the only Deployment, with a Service and two replicas', async t => {
  for (const [deployments, services, expected] of [
    [[deployment('web')], [SERVICE], 'web'],
    [[deployment('web', { replicas: 1 })], [SERVICE], undefined],
    [[deployment('web'), deployment('worker')], [SERVICE], undefined],
    [[deployment('worker')], [SERVICE, { metadata: {}, spec: {} }], undefined],
    [[deployment('web')], unavailable(500), 'web'],
    [[deployment('web')], unavailable(403), undefined],
  ] as const) {
    const defaults = new DefaultCanaries([BINDING], apiWith({ deployments, services }))
    await defaults.choose(false)
    t.is(defaults.bindings[0]?.canary?.deployment, expected)
  }
})

test('a trial keeps its default canary after a scale-down', async t => {
  const objects = { deployments: [deployment('web')], services: [SERVICE] }
  const api = apiWith(objects)
  const defaults = new DefaultCanaries([BINDING], api)
  const canaries = new GroupCanaries(defaults.bindings, { api, clock: {} as Clock, print: () => undefined })
  const trial = {
    revision: 2,
    mark: {},
    deadlineMs: undefined,
    cleared: new Map(),
    untested: new Set<string>(),
  }
  await defaults.choose(false)
  objects.deployments = [deployment('web', { replicas: 1 })]
  await defaults.choose(true)
  t.true(canaries.holds(trial, 1))
  await defaults.choose(false)
  t.false(canaries.holds(trial, 1))
})

test('a default canary that cannot start is skipped with an Event, and a named one waits', async t => {
  const copy: Copy = {
    kind: 'ConfigMap',
    original: 'config',
    name: 'config-konor-0123456789',
    content: {},
    equalsOriginal: false,
  }
  const staged = { copies: [copy], targets: [copy] }
  const terms = { revision: 2, mark: {}, deadlineMs: undefined }
  const events: object[] = []
  let nowMs = 0
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs } as Clock
  const canaryOf = (binding: Binding, spec?: object) =>
    new Canary(
      binding,
      { deployment: 'web', forMs: 120_000 },
      {
        api: apiWith({ deployments: [deployment('web', spec)] }, events),
        clock,
        print: () => undefined,
      },
    )
  const [chosen, named] = [
    canaryOf(BINDING),
    canaryOf({ group: 'shop', namespace: 'shop', configMap: 'config' }),
  ]
  for (const one of [chosen, named]) t.like(await one.pass(terms, staged), { isFinal: false })
  nowMs = 60_000
  t.like(await named.pass(terms, staged), { isFinal: false })
  t.regex(JSON.stringify(await chosen.pass(terms, staged)), /"warnings".*without its canary.*exceeded quota/)
  const recreated = canaryOf(BINDING, { strategy: { type: 'Recreate' } })
  t.regex(JSON.stringify(await recreated.pass(terms, staged)), /"warnings".*strategy Recreate/)
  t.like(events, [{ reason: 'CanarySkipped' }, { reason: 'CanarySkipped' }])
})
