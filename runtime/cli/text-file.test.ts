import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { readValues } from './formats/read-values.ts'
import { readText, readSingleValue } from './text-file.ts'

test('each kind of unreadable file has its own reason and next step', async t => {
  const home = tempDir(t)
  const file = (name: string, content: string | Buffer): string => {
    writeFileSync(join(home, name), content)
    return join(home, name)
  }
  mkdirSync(join(home, 'folder'))
  const json = (name: string, text: string) => () =>
    readValues(readText(file(name, text), 'the configuration'), 'json', name)
  const cases: readonly (readonly [why: RegExp, next: RegExp, read: () => unknown])[] = [
    [/no such file/, /Check the path/, () => readText(join(home, 'gone.env'), 'the configuration')],
    [/is a directory/, /Specify a file/, () => readText(join(home, 'folder'), 'the configuration')],
    [
      /line 2 .*Latin-1/,
      /Save the file as UTF-8/,
      () => readText(file('old.env', Buffer.from('A=1\nB=é', 'latin1')), ''),
    ],
    [
      /"€" in Windows/,
      /Save the file as UTF-8/,
      () => readText(file('a.properties', Buffer.from([0x61, 0x3d, 0x80])), '', 'latin1'),
    ],
    [
      /a\.p12/,
      /^Binary files are not supported/,
      () => readText(file('a.p12', Buffer.from([0x30, 0x82, 0, 1, 0xff])), ''),
    ],
    [/is empty/, /you saved it/, json('empty.json', '\n')],
    [/line 1: /, /Fix this line/, json('comma.json', '{ "a": 1,, "b": 2 }')],
    [
      /must contain only the token/,
      /as it was printed/,
      () => readSingleValue(file('token', ''), 'the token'),
    ],
  ]
  for (const [why, next, read] of cases) {
    const { message, help = '' } = (await t.throwsAsync(async () => read(), { instanceOf: KonorError })) ?? {}
    t.regex(message ?? '', why)
    t.regex(help, next)
  }
})
