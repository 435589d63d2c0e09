import test from 'ava'
import * as fc from 'fast-check'
import { documentOf, fieldChanges } from './documents.ts'
import { groupFieldsOf, groupManifest, groupProblem, withGroupFields } from './group-manifest.ts'
import { EVERY_SETTING } from '../../../../actors/group/settings.test.kit.ts'
import type { GroupView } from '../../../core/contract/views.ts'

const SPEC = { sets: ['/a'], policy: 'strong' }

test('the group form preserves any label value and process name', async t => {
  const value = fc.string({
    unit: fc.constantFrom('a', ' ', ',', '"', '\\', '=', '[', ']', '#', ':', '\n', '\u2028'),
  })
  await fc.assert(
    fc.property(fc.record({ a: value, b: value }), labels => {
      const document = documentOf(
        'Group',
        { name: 'g', labels },
        { ...SPEC, overrides: [{ set: '/b', where: labels }], processes: [`${labels.a}1`, `2${labels.b}`] },
      )
      t.deepEqual(fieldChanges(document, withGroupFields(document, groupFieldsOf(document))), [])
    }),
  )
})

test('the group form rejects labels that it could read only in part', t => {
  const fields = groupFieldsOf(documentOf('Group', { name: 'g' }, SPEC))
  for (const labels of ['env', 'a=1 b', 'a=1, a=2', 'a="1', '=1', 'a="\\x"'])
    t.regex(groupProblem({ ...fields, labels }) ?? '', /write labels/, labels)
})

test('the group form reads a typed list and the pasted fix of a finding alike', t => {
  const document = documentOf('Group', { name: 'g' }, SPEC)
  const fieldsWith = (acceptRisks: string) => ({ ...groupFieldsOf(document), acceptRisks })
  for (const typed of [
    'one-node "uncounted:a b",',
    '[one-node, "uncounted:a b", one-node]',
    'acceptRisks: [one-node, "uncounted:a b"] # only if "a b" serves no requests',
  ])
    t.deepEqual(withGroupFields(document, fieldsWith(typed)).spec['acceptRisks'], [
      'one-node',
      'uncounted:a b',
    ])
  for (const typed of ['[one-node', '"one-node', '"\\x"'])
    t.regex(groupProblem(fieldsWith(typed)) ?? '', /write accepted risks/, typed)
})

test('the group form shows every setting of a view, and writes it into a new manifest', t => {
  const view = { name: 'g', labels: {}, ...SPEC, ...EVERY_SETTING } as unknown as GroupView
  const fields = groupFieldsOf(groupManifest(view))
  // The form has no control for `untested`, and only keeps it.
  const base = documentOf('Group', { name: 'g' }, { after: { untested: 'pause' } })
  t.deepEqual(withGroupFields(base, fields).spec, { ...SPEC, ...EVERY_SETTING })
})
