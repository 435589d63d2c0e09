import test from 'ava'
import type { GroupView, JobView, RevisionView } from '../../core/contract/views.ts'
import { undoResultText, repeatedUndoWarning, watchUndo } from './report-undo.ts'

/** Builds a group whose revisions have these contents, oldest first. A number restores that revision. */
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
  return { next: repeatedUndoWarning(group, revisions), now: undoResultText(group, revisions) }
}

test('an undo warns that another would revert it, and the second undo reports that it does', t => {
  t.is(after('a', 'b').next, undefined, 'the first one only rolls back')
  const further = 'revision 3. For an earlier revision, run: konor rollout undo web --to 1'
  const { next, now } = after('a', 'b', 'c', 2)
  t.is(next, `revision 4 was itself a rollback, so this undo restores ${further}`)
  t.is(now, `revision 4 of web restores revision 2; another undo would restore ${further}`)
})

test('content that was restored more than once is named by its first revision', t => {
  const { next, now } = after('a', 'b', 'c', 2, 3)
  t.is(next, undefined, 'from there, an undo rolls back')
  t.is(now, 'revision 5 of web restores revision 3')
  t.regex(after('a', 'b', 'c', 2, 3, 4).now, /restores revision 2; .* revision 3\. .* --to 1$/)
  t.regex(after('a', 'b', 1).now, /No earlier revision exists$/)
})

test('an undo does not fail if its report cannot be fetched', async t => {
  const notes: string[] = []
  const session = { io: { note: (text: string) => notes.push(text) }, settings: { isOn: () => false } }
  const fails = () => Promise.reject(new Error('central is busy'))
  const report = await watchUndo(session as never, { get: fails, list: fails }, 'web')
  await t.notThrowsAsync(report({ id: 'j1' } as JobView))
  t.deepEqual(notes, [])
})
