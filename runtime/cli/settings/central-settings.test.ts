import test from 'ava'
import { checkSettings } from './central-settings.ts'
import { resolveSettings } from './resolve-settings.ts'

const given = (flags: Readonly<Record<string, readonly string[]>>) =>
  checkSettings(resolveSettings('up', { flags, environment: {}, file: {} })).probes

test('a central allows no address and no program unless its operator names them', t => {
  t.deepEqual(given({}), { urls: new Map(), programs: new Map() })
  const probes = given({
    'check-url': ['smoke=http://localhost/a?b=c'],
    'check-program': [`js=${process.execPath}`],
  })
  t.is(probes?.urls.get('smoke')?.endpoint.href, 'http://localhost/a?b=c')
  t.is(probes?.programs.get('js'), process.execPath)
})

test('an address or a program that cannot work stops the start, and the error holds no password', t => {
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
