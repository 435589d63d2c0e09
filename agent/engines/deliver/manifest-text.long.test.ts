import { execFileSync } from 'node:child_process'
import test from 'ava'
import * as fc from 'fast-check'
import { findProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { parseDocuments } from '../kubernetes/objects.ts'
import { manifestText } from './manifest-text.ts'

const MARKER = '+argocd:skip-file-rendering'
const TRAPS = ['a\u2028kind: Secret', 'a\nb\u2029kind: Secret', '\ta\nb', '  \n', '-0o7', '0X1F', MARKER]
const PIECES = [
  ...TRAPS,
  '---',
  'no',
  '<<',
  ...'\n\r\t \u007F\u0085\u00A0\uFEFF\uFFFF01_xe.:-#"\'\\é'.split(''),
]
const kubectl = findProgram('kubectl')
const withKubectl = kubectl === undefined ? testWithout('It needs kubectl on the PATH.') : test

withKubectl('Kubernetes reads every string unchanged, and Argo CD finds no marker', async t => {
  const text = fc.string({ unit: fc.constantFrom(...PIECES), maxLength: 5 })
  const texts = [...TRAPS, ...(await fc.sample(text, { numRuns: 5_000, seed: 1 }))]
  const data = Object.fromEntries(texts.map((one, at) => [`k${at}`, one]))
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', labels: { a: 'b' } }, data }
  const input = manifestText(object)
  const args = ['label', '--local', '--filename=-', '--output=json', 'a=b']
  const read = execFileSync(kubectl ?? '', args, {
    input,
    encoding: 'utf8',
    env: { KUBECONFIG: '/dev/null' },
  })
  t.deepEqual(JSON.parse(read), object)
  t.deepEqual(parseDocuments(input, ''), [object])
  t.false(input.includes(MARKER))
})
