import test from 'ava'
import { rebasedBaseline, changedSince, changesOf, effectiveEdits, mergedEdits } from './edits.ts'

test('typing changes a secret, but opening its field does not', t => {
  const items = [
    { key: 'token', value: { $sealed: `1.${'k'.repeat(11)}.${'b'.repeat(40)}` } },
    { key: 'name', value: 'shop' },
  ]
  const empty = { type: 'text', text: '' } as const
  const typed = { type: 'text', text: 'another' } as const
  t.deepEqual(effectiveEdits({ token: empty }, items), {})
  t.deepEqual(effectiveEdits({ token: typed }, items), { token: typed })
  const [change] = changesOf({ token: typed }, items)
  t.is(change?.resealed, false, 'it is shown as a changed value, not as a resealed one')
  t.deepEqual(effectiveEdits({ token: null, name: empty, added: empty }, items), {
    token: null,
    name: empty,
    added: empty,
  })
})

test('detects concurrent changes to the edited keys', t => {
  const baseline = { same: { a: 1 }, moved: 1, gone: 'x', added: undefined, never: undefined }
  const items = [
    { key: 'same', value: { a: 1 } },
    { key: 'moved', value: 2 },
    { key: 'added', value: 3 },
    { key: 'other', value: 4 },
  ]
  t.deepEqual(changedSince(baseline, items), [
    { key: 'moved', op: 'changed', before: 1, after: 2 },
    { key: 'gone', op: 'removed', before: 'x' },
    { key: 'added', op: 'added', after: 3 },
  ])
  t.deepEqual(changesOf({ gone: null, moved: { type: 'number', text: '2' } }, items), [])
})

test('choosing another base version neither counts as a concurrent change nor hides one', t => {
  const items = (values: object) => Object.entries(values).map(([key, value]) => ({ key, value }))
  const shown = items({ a: 2, theirs: 5 })
  const chosen = items({ a: 1, theirs: 5, back: 1 })
  const baseline = rebasedBaseline({ a: 2, theirs: 4, back: undefined }, shown, chosen)
  t.deepEqual(baseline, { a: 1, theirs: 4, back: 1 })
  t.deepEqual(changedSince(baseline, chosen), [{ key: 'theirs', op: 'changed', before: 4, after: 5 }])
})

test('JSON values merge whatever their layout, but not with a removal or into a duplicate key', t => {
  const before = { a: 1, b: 1, c: 1 }
  const merge = (text: string, after?: typeof before & { x?: number }) =>
    mergedEdits({ k: { type: 'JSON', text } }, changedSince({ k: before }, [{ key: 'k', value: after }]))['k']
  t.deepEqual(JSON.parse(merge('{"a":2,"b":1,"c":1}', { ...before, b: 2 })?.text ?? ''), { a: 2, b: 2, c: 1 })
  t.is(merge('{"a":2,"b":1,"c":1}'), undefined)
  t.is(merge('{"x":2,"a":1,"b":1,"c":1}', { ...before, x: 1 }), undefined)
})
