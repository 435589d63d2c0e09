import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import type { Caller } from '../contract/caller.ts'
import { ADMIN, declare, ROOT, SYSTEM, type TestCore } from './core.test.kit.ts'
import { prepareDeleteDocument, prepareDeleteSet } from './prepare/prepare-delete.ts'
import { prepareEntries } from './prepare/prepare-apply.ts'

/** Records two SSO users, one of whom then loses a team membership. */
export async function recordUsers(core: TestCore): Promise<void> {
  const team = (claims: object) =>
    core.apply(
      JSON.stringify({
        apiVersion: 'konorkestra/v1',
        kind: 'Team',
        metadata: { name: 'leads' },
        spec: { claims },
      }),
    )
  await team([{ groups: 'leads' }])
  const issuedAtMs = core.clock.wallMs()
  for (const name of ['cy@example.com', 'di@example.com'])
    await core.submit(SYSTEM, 'meet', { name, fits: ['{"groups":"leads"}'], issuedAtMs })
  await core.submit(SYSTEM, 'meet', { name: 'di@example.com', fits: [], issuedAtMs: issuedAtMs + 1 })
  const cy: Caller = { principal: 'person/cy@example.com', scopes: ['admin'] }
  await core.submit(cy, 'freeze', {})
  await core.submit(cy, 'thaw', {})
}

/** Records a Namespace that requires approvals, and a publication that outdates only the request without a review. */
export async function recordRequests(core: TestCore): Promise<void> {
  const bo: Caller = { principal: 'key/bo', scopes: ['admin'] }
  const keyFields = { name: 'bo', serial: '2', digest: digestOfBytes(Buffer.from('bo')), teams: ['leads'] }
  await core.submit(ADMIN, 'create-key', {
    ...keyFields,
    readOnly: false,
    expiresAtMs: null,
    idempotency: null,
  })
  const notify = [{ url: 'https://hooks.example/x', events: ['submitted', 'published', 'stale'] }]
  const spec = { approvals: 1, roles: { editor: ['everyone'], publisher: ['leads', 'everyone'] }, notify }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/shared' }, spec }
  const closed = { ...namespace, metadata: { path: '/closed' }, spec: { roles: { publisher: ['leads'] } } }
  await core.apply([namespace, closed].map(one => JSON.stringify(one)).join('\n---\n'))
  const content = digestOfBytes(Buffer.from('content'))
  const wording = { content, base: { 'configset/shared': 0 }, plan: content, problems: [] }
  for (const id of ['r1', 'r2']) {
    await core.submit(ADMIN, 'propose', { step: 'create', id, title: id, wording })
    await core.submit(ADMIN, 'propose', { step: 'submit', id, wording })
  }
  await core.submit(ADMIN, 'propose', { step: 'create', id: 'reviewed', wording })
  await core.submit(ADMIN, 'propose', {
    step: 'submit',
    id: 'reviewed',
    wording: { ...wording, review: content },
  })
  await core.submit(bo, 'propose', { step: 'approve', id: 'r1' })
  const request = core.request('request.publish')
  const change = { path: '/shared', set: { agreed: true }, remove: [] }
  await core.leader.submit(preparation => {
    const { input, blobs = [] } = prepareEntries(preparation, request, change)
    return { input: { ...input, body: { ...(input.body as object), request: { id: 'r1' } } }, blobs }
  })
}

/**
 * Records a lost and replaced approval, repeated reports of a changed plan, an unreadable draft and a root key
 * rotation.
 */
export async function recordApprovals(core: TestCore): Promise<void> {
  const by = (name: string): Caller => ({ principal: `key/${name}`, scopes: ['admin'] })
  const keyFields = {
    digest: digestOfBytes(Buffer.from('ed')),
    readOnly: false,
    expiresAtMs: null,
    idempotency: null,
  }
  for (const name of ['ed', 'flo'])
    await core.submit(ROOT, 'create-key', { ...keyFields, name, serial: name, teams: ['leads'] })
  const propose = (caller: Caller, step: string, id: string, more: object = {}) =>
    core.submit(caller, 'propose', { step, id, ...more })
  const content = digestOfBytes(Buffer.from('content'))
  const wording = { content, base: { 'configset/shared': 1 }, plan: content, problems: [] }
  await propose(ADMIN, 'create', 'r3', { title: 'r3', wording })
  const sealed = { ...wording, content: digestOfBytes(Buffer.from('sealed anew')) }
  await propose(by('ed'), 'submit', 'r3', { wording: sealed })
  await propose(by('ed'), 'approve', 'r3')
  await core.submit(ROOT, 'revoke-key', { name: 'ed' })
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
  await core.submit(ROOT, 'rotate-first-key', { serial: '2', digest: content, idempotency: null })
}

/** Deletes a ConfigSet, then fails to delete the only Namespace that protects its history. */
export async function recordHistory(core: TestCore): Promise<void> {
  await core.apply(declare('kept', 'eventual', '/kept', 'kept'))
  const spec = { approvals: 0, roles: { admin: ['everyone'] } }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/kept' }, spec }
  await core.apply(JSON.stringify(namespace), {}, ROOT)
  const set = core.request('configset.delete')
  await core.leader.submit(preparation => prepareDeleteSet(preparation, set, '/kept', undefined))
  const request = core.request('namespace.delete')
  const named = { kind: 'namespace', name: '/kept' }
  const remove = core.leader.submit(preparation =>
    prepareDeleteDocument(preparation, request, named, undefined, false),
  )
  await remove.catch(() => undefined)
}
