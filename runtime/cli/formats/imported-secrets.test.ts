import test from 'ava'
import { importedSecrets } from './imported-secrets.ts'

test('a value into which a secret was expanded is a secret', t => {
  const values = { PASSWORD: 'hunter22', LOGIN: 'shop/hunter22@db', TOKEN: 'db', HOST: 'db1' }
  t.deepEqual(importedSecrets(values, true), ['PASSWORD', 'LOGIN', 'TOKEN'])
  t.deepEqual(importedSecrets(values, false), ['PASSWORD', 'TOKEN'])
})
