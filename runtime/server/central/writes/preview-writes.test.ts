import test from 'ava'
import { manifests, RUNNERS, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

const HIDDEN = [
  'ConfigSet /bank/app { entries: { a: 1 } }',
  'Rule /bank/rule { expression: "true", message: words }',
  'Schema /bank/schema { schema: { type: object } }',
  'Namespace /bank { roles: { viewer: [bank] } }',
  'Offer vault { for: [bank], engines: [{ script: /vault, runners: runners }] }',
  'Source gitops { url: /srv/bank.git, target: true }',
]

test('a read-only key cannot diff a document that it cannot read, changed or not', async t => {
  const { root, withNewKey } = await startTestCentral(t)
  const shop = ['Namespace /shop { roles: { viewer: [shop] } }', 'ConfigSet /shop/app { entries: { a: 1 } }']
  t.is((await root('POST', 'apply', manifests(...RUNNERS, ...HIDDEN, ...shop))).body.code, undefined)
  const reader = await withNewKey({ name: 'dashboard', teams: ['shop'], readOnly: true })
  for (const line of [...HIDDEN, 'Source gitops { url: /other }'])
    for (const route of ['diff', 'plan'])
      t.is((await reader('POST', route, manifests(line))).status, 403, line)
  const { body } = await reader('POST', 'diff', manifests('ConfigSet /shop/app { entries: { a: 2 } }'))
  t.like(body, { changed: true, sets: [{ path: '/shop/app' }] })
})
