import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { flagEntry } from '../../core/manifest/flags/flag.test.kit.ts'
import { readImport } from './read-import.ts'

const FILE = `metadata: { team: shop, tier: 1 }
$evaluators:
  staff: { ends_with: [{ $ref: email }, '@example.com'] }
  email: { var: email }
flags:
  beta:
    state: ENABLED
    variants: { on: true, off: false }
    defaultVariant: off
    metadata: { tier: 2 }
    targeting:
      if: [{ $ref: staff }, on]
`

function imported(t: ExecutionContext, text: string) {
  const file = join(tempDir(t), 'flags.yaml')
  writeFileSync(file, text)
  return readImport(file, { as: 'flagd' })
}

test('a flagd file is imported with its evaluators inlined and its metadata merged', async t => {
  const targeting = { if: [{ ends_with: [{ var: 'email' }, '@example.com'] }, 'on'] }
  const values = { beta: flagEntry({ targeting, metadata: { team: 'shop', tier: 2 } }) }
  const plain = async (text: string) => JSON.parse(JSON.stringify(await imported(t, text)))
  t.deepEqual(await plain(`\uFEFF${FILE.replaceAll('\n', '\r\n')}`), [{ below: '', values }])
  t.deepEqual(await plain(JSON.stringify({ flags: [{ key: 'beta', ...values.beta.$flag }] })), [
    { below: '', values },
  ])
})

test('a flagd file with an error is refused with the line', async t => {
  const refused = (from: string, to: string, message: RegExp) =>
    t.throwsAsync(imported(t, FILE.replace(from, to)), { message })
  await refused('defaultVariant: off', 'defaultVariant: of', /line 9: \/flags\/beta\/defaultVariant/)
  await refused('$ref: staff', '$ref: constructor', /line 1[12]: .*has no "constructor"/)
  await refused('{ var: email }', '{ or: [{ $ref: email }, { $ref: email }] }', /refers to itself/)
  await refused('flags:', 'flag:', /expected a flagd file/)
})
