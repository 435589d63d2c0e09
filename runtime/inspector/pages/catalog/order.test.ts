import test from 'ava'
import type { DeploymentView } from '../../../core/contract/deployment-views.ts'
import { fieldsOf } from './form-fields.ts'
import { draftOf, orderCommand, orderOf } from './order.ts'

const properties = {
  choice: { enum: ['16', 16, null] },
  flag: { type: 'boolean', default: true },
  text: { type: 'string' },
  count: { type: 'integer' },
  any: {},
}
const VALUES = ['16', 16, 0, '', ' ', 'two\nlines', false, null, [1], { a: 'b' }, { $output: '/net#id' }]

test("an unedited prefilled form reproduces the deployment, even if the form's fields have changed", t => {
  for (const name of [...Object.keys(properties), 'dropped'])
    for (const value of VALUES) {
      const kept = { version: 3, with: { [name]: value }, for: ['shop'], share: ['devs'], prefix: 'db-' }
      const before = {
        path: '/db',
        labels: { env: 'prod' },
        state: 'failed',
        ...kept,
      } as unknown as DeploymentView
      const fields = fieldsOf({ properties }, before.with)
      const { order, unreadable } = orderOf('pg', fields, draftOf({ properties }, fields, before), before)
      t.deepEqual(
        [order.spec, order.metadata.labels, unreadable],
        [{ uses: 'pg', ...kept }, before.labels, []],
      )
    }
})

test('a command is shown only if it is equivalent, and it clears the fields that the form cleared', t => {
  const before = {
    path: '/db',
    with: { text: 'old', count: 3 },
    for: ['shop'],
    prefix: 'db-',
    version: 3,
  } as unknown as DeploymentView
  const fields = fieldsOf({ properties }, {})
  const commandFor = (name: string, text: string) => {
    const draft = { path: '/db', texts: new Map([[name, text]]), extraValues: '', groups: [], prefix: '' }
    return orderCommand(orderOf('pg', fields, draft, before).order, fields, before)
  }
  t.is(commandFor('text', '16'), "konor deploy pg /db text=16 --unset count --for '' --prefix ''")
  t.is(commandFor('any', '"16"'), undefined)
  t.is(commandFor('choice', '16'), undefined)
})
