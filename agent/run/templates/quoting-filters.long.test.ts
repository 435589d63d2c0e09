import { execFileSync } from 'node:child_process'
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { QUOTING_FILTERS } from './quoting-filters.ts'

const testWithNginx = testWith('nginx')
const testWithPostgres = testWith('pg_createcluster')
const testWithHaproxy = testWith('haproxy')
const unit = fc.constantFrom(...`"'\\;#{}= \t\r\nnrt1é`.split(''))
const TEXTS = await fc.sample(fc.string({ unit, minLength: 1 }), { seed: 1, numRuns: 40 })

testWithNginx('nginx reads a quoted value back', async (t, nginx) => {
  const [folder, port] = [tempDir(t), await freePort()]
  const pages = TEXTS.map((text, at) => `location = /${at} { return 200 ${QUOTING_FILTERS.nginx(text)}; }`)
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(name => `${name}_temp_path .;`)
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid pid; error_log stderr; events {}
    http { access_log off; ${temporary.join(' ')} server { listen 127.0.0.1:${port}; ${pages.join('\n')} } }`,
  )
  const server = new ChildProgram(t, nginx, ['-p', folder, '-c', 'nginx.conf'])
  const read = async (at: number): Promise<string> => (await fetch(`http://127.0.0.1:${port}/${at}`)).text()
  await pollUntil('nginx listens', () => read(0), { onTimeout: () => server.describe() })
  t.deepEqual(await Promise.all(TEXTS.map((_, at) => read(at))), TEXTS)
})

testWithHaproxy(
  'HAProxy reads a quoted value back, and accepts only the whole password',
  async (t, haproxy) => {
    const [config, port] = [join(tempDir(t), 'haproxy.cfg'), await freePort()]
    const quote = QUOTING_FILTERS.haproxy
    const texts = [
      ...TEXTS,
      'Kp7$wq9Zr',
      '${HOME}',
      '\\$HOME',
      '$',
      '\\x41',
      '%[src]',
      '\u0001\u007f\u000b😀',
    ]
    const pages = texts.map(
      (text, at) => `http-request return content-type text/plain string ${quote(text)} if { path /${at} }`,
    )
    writeFileSync(
      config,
      `userlist users
      user app insecure-password ${quote('Kp7$wq9Zr')}
    frontend web
      mode http
      timeout client 60s
      bind ${quote(`127.0.0.1:${port}`)}
      maxconn ${quote(100)}
      ${pages.join('\n')}
      http-request return status 204 if { http_auth(users) }
      http-request return status 401\n`,
    )
    const server = new ChildProgram(t, haproxy, ['-db', '-f', config])
    const read = async (at: number): Promise<string> => (await fetch(`http://127.0.0.1:${port}/${at}`)).text()
    await pollUntil('HAProxy listens', () => read(0), { onTimeout: () => server.describe() })
    t.deepEqual(await Promise.all(texts.map((_, at) => read(at))), texts)
    const logIn = async (password: string): Promise<number> => {
      const headers = { authorization: `Basic ${btoa(`app:${password}`)}` }
      return (await fetch(`http://127.0.0.1:${port}/login`, { headers })).status
    }
    t.deepEqual([await logIn('Kp7$wq9Zr'), await logIn('Kp7')], [204, 401])
  },
)

testWithPostgres('PostgreSQL reads a quoted value back', t => {
  const folder = tempDir(t)
  chmodSync(folder, 0o755)
  const lines = TEXTS.map((text, at) => `test.v${at} = ${QUOTING_FILTERS.postgresql(text)}\n`)
  writeFileSync(join(folder, 'postgresql.conf'), lines.join(''))
  writeFileSync(join(folder, 'postgresql.auto.conf'), '')
  // With -C as its first argument, the server prints a setting and exits, even as root.
  const script = 'set -- "$1" /usr/lib/postgresql/*/bin/postgres; exec "$2" -C "$1" -D .'
  const read = (at: number): string =>
    execFileSync('/bin/sh', ['-c', script, 'sh', `test.v${at}`], { cwd: folder, encoding: 'utf8' }).slice(
      0,
      -1,
    )
  t.deepEqual(
    TEXTS.map((_, at) => read(at)),
    TEXTS,
  )
})
