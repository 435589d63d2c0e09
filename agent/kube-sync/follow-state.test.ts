import test from 'ava'
import { FollowStore } from './follow-state.ts'
import type { KubeApi } from './kube-api.ts'
import { NamespaceApi } from './namespace-api.ts'

/** Reads a state that is listed, and for which the API then returns `found`. */
function read(...found: readonly object[]) {
  const api = (async (_method: string, path: string) => ({
    items: path.includes('fieldSelector') ? found : [{ metadata: { name: 'state-1' } }],
  })) as KubeApi
  return new FollowStore('config', new NamespaceApi('shop', api), api).read()
}

test('a state that is replaced during a read is not corrupt, and rejects no revision', async t => {
  await t.throwsAsync(read(), { code: 'KONOR_KUBE_UNAVAILABLE' })
})

test('a state that is no JSON is corrupt', async t => {
  const corrupt = { metadata: { name: 'state-1' }, data: { state: '{' } }
  await t.throwsAsync(read(corrupt), { code: 'KONOR_KUBE_REFUSED', message: /state-1 is corrupt/ })
})
