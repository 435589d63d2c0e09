import test from 'ava'
import { configMapCopy } from './copies.ts'
import { digestsAnnotation, withKeptSources } from './kept-sources.ts'

const BINDING = { group: 'shop', namespace: 'shop', configMap: 'config' }
const before = configMapCopy(BINDING, { same: '1', changed: '1' }, undefined, [])
const after = configMapCopy(BINDING, { same: '1', changed: '2' }, undefined, [])

const mounting = (subPath: string) => ({
  name: subPath,
  volumeMounts: [{ name: 'files', mountPath: '/file', subPath }],
})

function restarts(template: object, injected: object = {}): boolean {
  const spec = {
    containers: [mounting('same')],
    volumes: [{ name: 'files', configMap: { name: before.name } }],
    ...template,
  }
  const ownerReferences = [{ kind: 'StatefulSet', name: 'db' }]
  const cluster = {
    workloads: [{ kind: 'StatefulSet', metadata: { name: 'db' }, spec: { template: { spec } } }],
    pods: [{ kind: 'Pod', metadata: { name: 'db-0', ownerReferences }, spec: { ...spec, ...injected } }],
    stored: [{ metadata: { name: before.name, annotations: digestsAnnotation(before.digests?.own) } }],
  }
  return withKeptSources(BINDING, after, Object(cluster)).kept?.get('StatefulSet/db') !== before.name
}

test('a workload restarts only if one of its containers reads a changed key', t => {
  t.false(restarts({}))
  t.true(restarts({ initContainers: [mounting('changed')] }))
})

test('a workload restarts if an injected sidecar reads a changed key', t => {
  t.true(restarts({}, { containers: [mounting('same'), mounting('changed')] }))
})
