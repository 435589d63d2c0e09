import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { decodeToken, encodeToken } from '../../../actors/domain/token.ts'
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

test("reads a token file with Windows encodings and a mail client's line wrapping", async t => {
  const file = join(tempDir(t), 'token')
  const text = `\ufeff# for n7\r\n"${TOKEN.slice(0, 72)}\r\n${TOKEN.slice(72)}"\r\n`
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(file, text, encoding)
    t.deepEqual(await read(file), [FIELDS])
  }
})

test('an error names the token file, but never prints a token passed as a file name', async t => {
  const file = join(tempDir(t), 'token')
  writeFileSync(file, TOKEN.slice(0, 72))
  await t.throwsAsync(read(file), {
    message: message => message.startsWith(`the token in ${file} is truncated`),
  })
  const error = await t.throwsAsync(read(TOKEN), { message: /expects a file name but got a token/ })
  t.false(error.message.includes(TOKEN.slice(7, 30)))
})

test('a deleted token file is an error only for an agent that never joined', async t => {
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
