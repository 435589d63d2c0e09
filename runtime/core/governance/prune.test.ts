import test from 'ava'
import { type ApiCall, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const WAIT = { prefer: 'wait=30' }
const sets = (...paths: readonly string[]) => paths.map(path => `ConfigSet ${path} { entries: { a: 1 } }`)
const group = (paths: string): string => `Group web { sets: [${paths}], policy: eventual }`

async function pathsOf(call: ApiCall): Promise<readonly string[]> {
  return (await call('GET', 'config/')).body.items.map(({ path }: { path: string }) => path)
}

test('prune deletes only below its prefix, and needs confirmation for more than half', async t => {
  const { root } = await startTestCentral(t)
  const prune = (query: string, ...lines: readonly string[]) =>
    root('POST', `apply?prune=${query}`, manifests(...lines), WAIT)
  await root('POST', 'apply', manifests(...sets('/shop/a', '/shop/b', '/shop/c', '/shop/d', '/shopping')))
  t.regex((await prune('/shop&forcePrune=true', ...sets('/other'))).body.detail, /no ConfigSet below \/shop/)
  t.is((await prune('', ...sets('/shop/a'))).status, 400)
  const diluted = await prune('/shop', ...sets('/shop/a', '/shop/x', '/shop/y', '/shop/z'))
  t.regex(diluted.body.detail, /3 of the 4 ConfigSets below \/shop: the paths \/shop\/b, /)
  t.like((await prune('/shop/', ...sets('/shop/a', '/shop/b', '/shop/c'))).body, { state: 'succeeded' })
  t.deepEqual(await pathsOf(root), ['/shop/a', '/shop/b', '/shop/c', '/shopping'])
  await prune('/shop&forcePrune=true', ...sets('/shop/a'))
  t.deepEqual(await pathsOf(root), ['/shop/a', '/shopping'])
})

test('prune deletes a listed ConfigSet only if the same job removes it from its groups', async t => {
  const { root } = await startTestCentral(t)
  const prune = (...lines: readonly string[]) =>
    root('POST', 'apply?prune=/shop', manifests(...sets('/shop/a'), ...lines), WAIT)
  await prune(...sets('/shop/b'), group('/shop/a, /shop/b'))
  t.regex((await prune()).body.detail, /cannot prune \/shop\/b, because it is listed by the group web/)
  t.is((await prune(group('/shop/b'))).body.code, 'KONOR_ENGINE_IN_USE')
  t.like((await prune(group('/shop/a'))).body, { state: 'succeeded', groups: [{ outcome: 'committed' }] })
  t.deepEqual(await pathsOf(root), ['/shop/a'])
})

test('prune, import and sealing respect roles, approvals and hidden paths', async t => {
  const { root, person } = await startTestCentral(t)
  const rules = [
    'Namespace /shop { roles: { editor: [devs], admin: [leads] }, approvals: 0 }',
    'Namespace /shop/hidden { inherit: false }',
    'Namespace /shop/pay { approvals: 1 }',
  ]
  const all = sets('/shop/a', '/shop/pay/a', '/shop/old', '/shop/hidden/a')
  await root('POST', 'apply', manifests(...rules, ...all, group('/shop/pay/a')), WAIT)
  const [dev, lead] = [await person('dev', 'devs'), await person('lead', 'leads')]
  const prune = async (call: ApiCall, ...lines: readonly string[]) =>
    (await call('POST', 'apply?prune=/shop&forcePrune=true', manifests(...lines), WAIT)).body
  t.is((await prune(dev, ...all.slice(0, 2))).code, 'KONOR_ENGINE_DENIED')
  t.is((await prune(lead, ...sets('/shop/a'), group('/shop/a'))).code, 'KONOR_REQUEST_NEEDED')
  t.is((await prune(lead, ...all.slice(0, 2))).state, 'succeeded')
  t.deepEqual(await pathsOf(root), ['/shop/a', '/shop/hidden/a', '/shop/pay/a'])

  const importTo = async (path: string) =>
    (await dev('POST', 'import', { changes: ['/shop/new', path].map(one => ({ path: one, set: { b: 2 } })) }))
      .body
  t.is((await importTo('/shop/hidden/a')).code, 'KONOR_ENGINE_DENIED')
  t.is((await importTo('/shop/pay/a')).code, 'KONOR_REQUEST_NEEDED')
  t.false((await pathsOf(root)).includes('/shop/new'))
  t.is((await dev('POST', 'seal/values', { path: '/shop/hidden/a', entries: { a: 1 } })).status, 403)
})
