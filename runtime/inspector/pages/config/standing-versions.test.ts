import test from 'ava'
import type { GroupView, HeldView } from '../../../control/views.ts'
import { standingVersions } from './standing-versions.ts'

function group(name: string, version: number, more: Partial<GroupView> = {}): GroupView {
  const pins = { '/shop': { version, digest: '' } }
  return { name, committed: { pins }, held: [], ...more } as unknown as GroupView
}

test('a version that is on its way stands; one that was taken back does not', t => {
  const held: HeldView = { path: '/shop', pinned: 6, head: 7 }
  const candidate = group('', 7).committed ?? undefined
  const groups = [
    group('has-it', 7),
    group('gets-it', 6, { ...(candidate && { candidate }) }),
    group('waits-for-it', 6, { held: [{ ...held, job: '1' }] }),
    group('went-back', 6, { held: [held] }),
    group('new', 0, { committed: null }),
  ]
  t.deepEqual(standingVersions({ path: '/shop', version: 7 }, groups), [
    { version: 7, groups: ['has-it', 'gets-it', 'waits-for-it'] },
    { version: 6, groups: ['went-back'] },
  ])
})
