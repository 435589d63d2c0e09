import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { checkSettings, identitySettings } from './central-settings.ts'
import { resolveSettings } from './resolve-settings.ts'

const given = (flags: Readonly<Record<string, readonly string[]>>) =>
  checkSettings(resolveSettings('up', { flags, environment: {}, file: {} })).probes

test('central allows only the check URLs and programs that its operator lists', t => {
  t.deepEqual(given({}), { urls: new Map(), programs: new Map() })
  const probes = given({
    'check-url': ['smoke=http://localhost/a?b=c'],
    'check-program': [`js=${process.execPath}`],
  })
  t.is(probes?.urls.get('smoke')?.endpoint.href, 'http://localhost/a?b=c')
  t.is(probes?.programs.get('js'), process.execPath)
})

test('an invalid check URL or program fails at startup, and the error contains no password', t => {
  const url = 'http://me:secret@localhost/?a=b'
  for (const flags of [
    { 'check-url': [url] },
    { 'check-url': ['smoke=ftp://me:secret@localhost'] },
    { 'check-url': [`smoke=${url}`, `smoke=${url}`] },
    { 'check-program': [`js=${process.execPath} --token secret`] },
    { 'check-program': ['folder=.'] },
  ])
    t.notRegex(t.throws(() => given(flags), { code: 'KONOR_CLI_USAGE' }).message, /secret/)
})

test('central publishes a secret only for a separate CLI client', t => {
  const file = join(tempDir(t), 'secret')
  writeFileSync(file, 'hunter2\n')
  const read = (more: Readonly<Record<string, string>>) => {
    const flags = {
      'oidc-issuer': 'https://id.example',
      'oidc-client-id': 'web',
      'oidc-cli-client-secret-file': file,
      ...more,
    }
    return identitySettings(resolveSettings('up', { flags, environment: {}, file: {} }), {
      add: () => () => {},
    })
  }
  t.is(read({ 'oidc-cli-client-id': 'cli' })?.cliClientSecret?.(), 'hunter2')
  const unsafe = [
    {},
    { 'oidc-cli-client-id': 'web' },
    { 'oidc-cli-client-id': 'cli', 'oidc-client-secret-file': file },
  ]
  for (const more of unsafe)
    t.notRegex(t.throws(() => read(more), { message: /publishes/ }).message, /hunter2/)
})
