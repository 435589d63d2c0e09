import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Caller } from '../contract/caller.ts'
import { ADMIN, declare, FIRST, SYSTEM, type TestEngine } from './engine.test.kit.ts'
import { prepareDeleteDocument, prepareDeleteSet, prepareEntries } from './prepare-apply.ts'

/** Two people of an identity provider, one of whom a changed team takes in no more. */
export async function tellPeople(engine: TestEngine): Promise<void> {
  const team = (claims: object) =>
    engine.apply(
      JSON.stringify({
        apiVersion: 'konorkestra/v1',
        kind: 'Team',
        metadata: { name: 'leads' },
        spec: { claims },
      }),
    )
  await team([{ groups: 'leads' }])
  const issuedAtMs = engine.clock.wallMs()
  for (const name of ['cy@example.com', 'di@example.com'])
    await engine.submit(SYSTEM, 'meet', { name, fits: ['{"groups":"leads"}'], issuedAtMs })
  await engine.submit(SYSTEM, 'meet', { name: 'di@example.com', fits: [], issuedAtMs: issuedAtMs + 1 })
  const cy: Caller = { principal: 'person/cy@example.com', scopes: ['admin'] }
  await engine.submit(cy, 'freeze', {})
  await engine.submit(cy, 'thaw', {})
}

/** A namespace that asks for approvals, a request that gets them, and one that it makes stale. */
export async function tellRequests(engine: TestEngine): Promise<void> {
  const bo: Caller = { principal: 'key/bo', scopes: ['admin'] }
  const born = { name: 'bo', serial: '2', digest: digestOfBytes(Buffer.from('bo')), teams: ['leads'] }
  await engine.submit(ADMIN, 'create-key', { ...born, readOnly: false, expiresAtMs: null, idempotency: null })
  const notify = [{ url: 'https://hooks.example/x', events: ['submitted', 'published'] }]
  const spec = { approvals: 1, roles: { editor: ['everyone'], publisher: ['leads', 'everyone'] }, notify }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/shared' }, spec }
  const closed = { ...namespace, metadata: { path: '/closed' }, spec: { roles: { publisher: ['leads'] } } }
  await engine.apply([namespace, closed].map(one => JSON.stringify(one)).join('\n---\n'))
  const content = digestOfBytes(Buffer.from('content'))
  const wording = { content, base: { 'configset/shared': 0 }, plan: content, problems: [] }
  for (const id of ['r1', 'r2']) {
    await engine.submit(ADMIN, 'propose', { step: 'create', id, title: id, wording })
    await engine.submit(ADMIN, 'propose', { step: 'submit', id, wording })
  }
  await engine.submit(bo, 'propose', { step: 'approve', id: 'r1' })
  const request = engine.request('request.publish')
  const change = { path: '/shared', set: { agreed: true }, remove: [] }
  await engine.leader.submit(preparation => {
    const { input, blobs = [] } = prepareEntries(preparation, request, change)
    return { input: { ...input, body: { ...(input.body as object), request: { id: 'r1' } } }, blobs }
  })
}

/**
 * An approval that is lost and made up for, a plan that is found to have moved, more than once, a draft of nobody knows
 * what, and another first key.
 */
export async function tellApprovals(engine: TestEngine): Promise<void> {
  const by = (name: string): Caller => ({ principal: `key/${name}`, scopes: ['admin'] })
  const born = {
    digest: digestOfBytes(Buffer.from('ed')),
    readOnly: false,
    expiresAtMs: null,
    idempotency: null,
  }
  for (const name of ['ed', 'flo'])
    await engine.submit(FIRST, 'create-key', { ...born, name, serial: name, teams: ['leads'] })
  const propose = (caller: Caller, step: string, id: string, more: object = {}) =>
    engine.submit(caller, 'propose', { step, id, ...more })
  const content = digestOfBytes(Buffer.from('content'))
  const wording = { content, base: { 'configset/shared': 1 }, plan: content, problems: [] }
  await propose(ADMIN, 'create', 'r3', { title: 'r3', wording })
  const sealed = { ...wording, content: digestOfBytes(Buffer.from('sealed anew')) }
  await propose(by('ed'), 'submit', 'r3', { wording: sealed })
  await propose(by('ed'), 'approve', 'r3')
  await engine.submit(FIRST, 'revoke-key', { name: 'ed' })
  await propose(by('flo'), 'approve', 'r3')
  for (const [digest, reason] of [
    [sealed.content, 'of another plan'],
    [content, 'another change came first'],
    [content, 'late'],
  ])
    await propose(by('flo'), 'moved', 'r3', { digest, reason })
  const unread = { ...wording, base: {}, plan: null, problems: [{ message: 'it cannot be read' }] }
  await propose(ADMIN, 'create', 'r4', { title: 'r4', wording: unread })
  await propose(by('flo'), 'withdraw', 'r4').catch(() => undefined)
  await engine.submit(FIRST, 'rotate-first-key', { serial: '2', digest: content, idempotency: null })
}

/** A ConfigSet is deleted, and then the only namespace that keeps its history from others: that is refused. */
export async function tellHistory(engine: TestEngine): Promise<void> {
  await engine.apply(declare('kept', 'eventual', '/kept', 'kept'))
  const spec = { approvals: 0, roles: { admin: ['everyone'] } }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/kept' }, spec }
  await engine.apply(JSON.stringify(namespace), {}, FIRST)
  const set = engine.request('configset.delete')
  await engine.leader.submit(preparation => prepareDeleteSet(preparation, set, '/kept', undefined))
  const request = engine.request('namespace.delete')
  const named = { kind: 'namespace', name: '/kept' }
  const remove = engine.leader.submit(preparation =>
    prepareDeleteDocument(preparation, request, named, undefined, false),
  )
  await remove.catch(() => undefined)
}
