import { readdirSync, readFileSync } from 'node:fs'
import test from 'ava'

const ROOT = new URL('../../../', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, ROOT), 'utf8')

test('the Helm chart and the examples for Kubernetes name the images of this version', t => {
  const { version } = JSON.parse(read('package.json')) as { readonly version: string }
  const examples = readdirSync(new URL('docs/examples/kubernetes', ROOT))
  const texts = [
    read('docs/install/helm/konorkestra/Chart.yaml'),
    ...examples.map(name => read(`docs/examples/kubernetes/${name}`)),
  ]
  const named = texts.join('\n').matchAll(/(?:^version: |^appVersion: |konorkestra-agent:)(\S+)/gm)
  t.deepEqual([...new Set([...named].map(([, one]) => one))], [version])
})
