import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { decodeToken, encodeToken } from '../../../actors/vocabulary/token.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { withTokensOf } from './agent-settings.ts'

const FIELDS = {
  address: 'a:1',
  cluster: 'c1',
  key: new Uint8Array(32),
  group: 'web',
  id: 'T1',
  secret: 'hush',
}
const TOKEN = encodeToken(FIELDS)

const read = (file: string) =>
  withTokensOf(
    [file],
    () => undefined,
    tokens => Promise.resolve(tokens.map(text => decodeToken(text))),
  )

test('a token file is read as Windows and a mail program left it', async t => {
  const file = join(tempDir(t), 'token')
  const text = `\ufeff# for n7\r\n"${TOKEN.slice(0, 72)}\r\n${TOKEN.slice(72)}"\r\n`
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(file, text, encoding)
    t.deepEqual(await read(file), [FIELDS])
  }
})

test('an error names the file of a token, and never a token that was given as a file', async t => {
  const file = join(tempDir(t), 'token')
  writeFileSync(file, TOKEN.slice(0, 72))
  await t.throwsAsync(read(file), {
    message: message => message.startsWith(`the token in ${file} is truncated`),
  })
  const error = await t.throwsAsync(read(TOKEN), { message: /expects a file name but got a token/ })
  t.false(error.message.includes(TOKEN.slice(7, 30)))
})

test('a token that was deleted is missed by an agent alone that never joined', async t => {
  const folder = mkdtempSync(join(tmpdir(), 'konor-token-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  const [kept, gone] = [join(folder, 'kept'), join(folder, 'gone')]
  writeFileSync(kept, TOKEN)
  const notes: string[] = []
  const started = await withTokensOf(
    [gone, kept],
    line => notes.push(line),
    tokens => Promise.resolve(tokens),
  )
  t.deepEqual(started, [TOKEN])
  t.regex(notes.join('\n'), /gone not found/)
  const neverJoined = () => Promise.reject(new KonorError('KONOR_AGENT_NOT_JOINED', 'no token'))
  const refusal = { code: 'KONOR_CLI_FILE_UNREADABLE', message: new RegExp(gone) }
  await t.throwsAsync(
    withTokensOf([gone], () => undefined, neverJoined),
    refusal,
  )
})
