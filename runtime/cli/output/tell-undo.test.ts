import test from 'ava'
import type { GroupView, JobView, RevisionView } from '../../core/contract/views.ts'
import { undone, undoneUndo, watchUndo } from './tell-undo.ts'

/** A group whose revisions have these contents, the oldest first: a number restores what that revision had. */
function after(...contents: readonly (string | number)[]) {
  const revisions: RevisionView[] = []
  for (const [index, content] of contents.entries()) {
    const isUndo = typeof content === 'number'
    const digest = isUndo ? revisions.find(({ revision }) => revision === content)?.digest : content
    const more = { digest, ...(isUndo ? { restores: content } : {}) } as Pick<RevisionView, 'digest'>
    revisions.unshift({ revision: index + 1, at: '', pins: {}, outcome: 'committed', ...more })
  }
  const [committed, previous] = revisions
  const group = { name: 'web', committed, previous } as GroupView
  return { next: undoneUndo(group, revisions), now: undone(group, revisions) }
}

test('an undo tells that another one takes it back, and the second one that it does', t => {
  t.is(after('a', 'b').next, undefined, 'the first one only goes back')
  const further = 'revision 3. For an earlier revision, run: konor rollout undo web --to 1'
  const { next, now } = after('a', 'b', 'c', 2)
  t.is(next, `revision 4 was itself a rollback, so this undo restores ${further}`)
  t.is(now, `revision 4 of web restores revision 2; another undo would restore ${further}`)
})

test('what was restored more than once is named by who had it first', t => {
  const { next, now } = after('a', 'b', 'c', 2, 3)
  t.is(next, undefined, 'from there an undo goes back')
  t.is(now, 'revision 5 of web restores revision 3')
  t.regex(after('a', 'b', 'c', 2, 3, 4).now, /restores revision 2; .* revision 3\. .* --to 1$/)
  t.regex(after('a', 'b', 1).now, /No earlier revision exists$/)
})

test('an undo does not depend on what can be told of it', async t => {
  const notes: string[] = []
  const session = { io: { note: (text: string) => notes.push(text) }, settings: { isOn: () => false } }
  const fails = () => Promise.reject(new Error('central is busy'))
  const tell = await watchUndo(session as never, { get: fails, list: fails }, 'web')
  await t.notThrowsAsync(tell({ id: 'j1' } as JobView))
  t.deepEqual(notes, [])
})
