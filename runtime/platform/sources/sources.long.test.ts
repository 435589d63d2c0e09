import { spawnSync } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, basename, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import test, { type ExecutionContext } from 'ava'
import { filesWith } from '../../../simulations/end-to-end/platform.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { runKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { deliveredText } from '../../lib/git/delivered-file.ts'
import { journalPaths } from '../../journal/journal-paths.ts'
import { gitRepository } from '../../konta/repository.test.kit.ts'
import { ADMIN, TestCentrals } from '../../server/central/centrals.test.kit.ts'
import { centralAt, manifest, team, summarizeSync } from './sources.test.kit.ts'

const TOKEN = 'token-of-the-test'
const BASIC = Buffer.from(`x-access-token:${TOKEN}`).toString('base64')

/** Serves a repository on loopback to callers with the token. Never responds while `isUp` is false. */
async function hostOf(t: ExecutionContext, folder: string) {
  const host = { url: '', isUp: true, ignored: 0 }
  const server = createServer((request, response) => {
    if (!host.isUp) return void host.ignored++
    if (request.headers.authorization !== `Basic ${BASIC}`) return void response.writeHead(403).end()
    const { pathname, search } = new URL(request.url ?? '', host.url)
    const env = {
      PATH: process.env['PATH'],
      GIT_PROJECT_ROOT: dirname(folder),
      GIT_HTTP_EXPORT_ALL: '1',
      PATH_INFO: pathname,
      QUERY_STRING: search.slice(1),
      REQUEST_METHOD: request.method,
      CONTENT_TYPE: request.headers['content-type'],
    }
    void buffer(request).then(input => {
      const { stdout } = spawnSync('git', ['http-backend'], { env, input })
      const type = /Content-Type: (.*)/.exec(stdout.toString('latin1'))?.[1] ?? ''
      return response
        .writeHead(200, { 'content-type': type })
        .end(stdout.subarray(stdout.indexOf('\r\n\r\n') + 4))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  host.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${basename(folder)}`
  return host
}

test('a remote repository is synced with its token, triggered by webhooks, and survives a restart', async t => {
  t.timeout(120_000)
  const { url: folder, commit, git } = gitRepository(t)
  const offer = manifest('Offer', 'db', { engines: [{ terraform: 'db', runners: 'runners' }] })
  commit({
    'catalog/a.yaml': team('a'),
    'catalog/db.yaml': offer,
    'catalog/db/main.tf': '',
    'x.yaml': team('x'),
  })
  const first = git('rev-parse', 'HEAD')
  const [host, home, data] = [await hostOf(t, folder), tempDir(t), tempDir(t)]
  const [tokenFile, webhookSecretFile] = [join(home, 'token'), join(home, 'hook')]
  writeFileSync(tokenFile, 'outdated\n')
  writeFileSync(webhookSecretFile, 'hook-secret\n')
  const central = await centralAt(t, data)
  const konor = (...args: readonly string[]) =>
    runKonor(home, ['--url', central.url, '--api-key-file', central.adminKeyFile, ...args])
  await central.follow('main', { url: host.url, path: 'catalog', tokenFile, webhookSecretFile })
  const refused = await konor('source', 'sync', 'main')
  t.is(refused.code, 6)
  t.regex(refused.err, /requires a valid token: see tokenFile/)
  writeFileSync(tokenFile, `${TOKEN}\n`)
  const out = `added team/a\nadded offer/db\nread source main at ${first.slice(0, 12)}: 2 changed\n`
  t.like(await konor('source', 'sync', 'main'), { code: 0, out })

  commit({ 'catalog/db/main.tf': '# more', 'catalog/b.yaml': manifest('Team', 'b', { members: 7 }) })
  const second = git('rev-parse', 'HEAD')
  const hook = async (secret: string, branch: string) => {
    const body = JSON.stringify({ ref: `refs/heads/${branch}` })
    const signature = `sha256=${createHmac('sha256', secret).update(body).digest('hex')}`
    const headers = { 'content-type': 'application/json', 'x-hub-signature-256': signature }
    const response = await fetch(`${central.url}/api/v1/hooks/git`, { method: 'POST', headers, body })
    return JSON.parse(await response.text())
  }
  t.like(await hook('wrong', 'main'), { status: 401 })
  t.deepEqual(await hook('hook-secret', 'draft'), { outcome: 'other-branch' })
  t.deepEqual(await hook('hook-secret', 'main'), { outcome: 'woken' })
  await pollUntil('the commit is read', () => central.control.source('main').status.commit === second)
  t.like(await central.ask('GET', 'offers/db'), { version: 2, source: { commit: second } })
  t.regex((await konor('describe', 'team', 'a')).out, new RegExp(`main:a.yaml@${first.slice(0, 12)}`))
  const partial = await konor('source', 'sync', 'main')
  t.is(partial.code, 8)
  t.regex(partial.out, /^invalid b.yaml:4: /)

  const { polledAt: _, ...before } = central.control.source('main').status
  await central.close()
  for (const secret of [TOKEN, BASIC, 'hook-secret']) t.deepEqual(filesWith(data, secret), [])
  host.isUp = false
  const again = await centralAt(t, data)
  await pollUntil('Git waits for the host', () => host.ignored > 0)
  t.deepEqual(again.control.source('main').status, { ...before, state: 'unknown' })
  // Closing must not wait for the hanging Git process.
  await again.close()

  writeFileSync(journalPaths(data).copied, '')
  const recovering = await centralAt(t, data)
  t.like(await recovering.sync('main'), { code: 'KONOR_ENGINE_LOOKING' })
  t.like(await recovering.ask('GET', 'sources/main'), { status: { state: 'unknown', commit: second } })
  t.is(host.ignored, 1, 'a central in recovery mode contacts no host')
})

test('files that runners deliver into a synced source declare nothing and change no module', async t => {
  const { url, commit } = gitRepository(t)
  commit({
    'web.yaml': manifest('Offer', 'web', { engines: [{ kubernetes: 'web', runners: 'runners' }] }),
    'web/a.yaml': 'a: 1',
  })
  const { follow, sync } = await centralAt(t)
  t.deepEqual(summarizeSync(await follow('main', { url })), ['added offer/web'])
  const delivered = deliveredText('/db', team('intruders'))
  commit({ 'staging/db/a.yaml': delivered, 'web/db/a.yaml': delivered })
  t.deepEqual(summarizeSync(await sync('main')), [])
})

test('a missing path or branch removes nothing', async t => {
  const { url, commit, git } = gitRepository(t)
  commit({ 'catalog/a.yaml': team('a') })
  const { follow, sync } = await centralAt(t)
  t.deepEqual(summarizeSync(await follow('main', { url, path: 'catalog' })), ['added team/a'])
  git('mv', 'catalog', 'elsewhere')
  commit()
  const kept = { state: 'unreadable', documents: { length: 1 } }
  t.like((await sync('main', '?prune=true')).source.status, kept)
  t.like((await follow('main', { url, branch: 'typo' })).source.status, kept)
  t.like(await follow('main', { url }), { changes: { length: 0 }, source: { status: { state: 'synced' } } })
})

test('the leader polls again after the interval, and a new leader continues', async t => {
  const { url, commit } = gitRepository(t)
  commit({ 'a.yaml': team('a'), 'b.yaml': team('b') })
  const centrals = new TestCentrals()
  const start = (name: string) => {
    const replica = centrals.start(name, undefined, { dataDir: tempDir(t) }).replica
    t.teardown(() => replica.close())
    return replica
  }
  const one = start('one')
  await centrals.until('one leads', () => one.role === 'leads')
  const two = start('two')
  await one.control?.apply(
    [{ file: '-', text: manifest('Source', 'main', { url, interval: '1s' }) }],
    {},
    ADMIN,
  )
  await one.control?.syncSource('main', { prune: false }, ADMIN)
  const versionOf = (name: string) =>
    two.control?.documents('team', { limit: 9 }).items.find(found => found.name === name)?.version
  commit({ 'a.yaml': team('a', 'bo') })
  await centrals.until('the first change is there', () => versionOf('a') === 2)
  await one.close()
  commit({ 'a.yaml': team('a', 'cy') })
  await centrals.until('the second change is there', () => versionOf('a') === 3)
  t.is(versionOf('b'), 1)
})
