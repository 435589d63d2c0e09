import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import type { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { keysFromFiles, lostNumber, typedEntries, typedValue } from './typed-entries.ts'

test('a value is a number only if it round-trips to the same text', t => {
  for (const text of [
    '1.10',
    '10.00',
    '1234e5',
    '12e4567',
    '0042',
    '12345678901234567890',
    '0.0000001',
    '-0',
    '1E3',
  ])
    t.is(typedValue(text), text)
  for (const [text, value] of [
    ['8080', 8080],
    ['-1.5', -1.5],
    ['true', true],
    ['null', null],
    ['"1"', '1'],
  ] as const)
    t.is(typedValue(text), value)
  t.deepEqual(typedValue('{"a":[1]}'), { a: [1] })
  t.throws(() => typedValue('{"a":1,"a":2}'), { code: 'KONOR_CLI_USAGE' })
  t.deepEqual(['1.10', 'x', '0042', '1', 1].map(lostNumber), [
    1.1,
    undefined,
    undefined,
    undefined,
    undefined,
  ])
})

test('a file is text, unless it contains a flag', t => {
  const file = join(tempDir(t), 'value.json')
  writeFileSync(file, '{\n  "$flag": { "state": "ENABLED" }\n}\n')
  t.deepEqual(typedEntries([`a=@${file}`], false)['a'], { $flag: { state: 'ENABLED' } })
  for (const text of ['$flag:\n  state: ENABLED\n', '{ "$flag": {}, }']) {
    writeFileSync(file, text)
    t.throws(() => typedEntries([`a=@${file}`], false), { message: /starts like a flag/ })
  }
  writeFileSync(file, '{"a":1}')
  t.is(typedEntries([`a=@${file}`], false)['a'], '{"a":1}')
})

test('rejects duplicate keys, reads @FILE values, and treats values literally with --string', t => {
  const file = join(mkdtempSync(join(tmpdir(), 'typed-')), 'nginx.conf')
  writeFileSync(file, Buffer.from('\uFEFFuser é;\r\n', 'utf16le'))
  t.deepEqual({ ...typedEntries([`a=@${file}`, 'b=x=1'], false) }, { a: 'user é;\r\n', b: 'x=1' })
  t.deepEqual({ ...typedEntries(['a=@ana', 'b=8'], true) }, { a: '@ana', b: '8' })
  t.deepEqual([...keysFromFiles(['a=@ana', 'b=x=@y', 'c=8'], false)], ['a'])
  t.throws(() => typedEntries(['a=1', 'a=2'], false), { code: 'KONOR_CLI_USAGE' })
  const thrown = t.throws<KonorError>(() => typedEntries(['a=@ana'], false))
  t.regex(thrown.help ?? '', /--string/)
})
