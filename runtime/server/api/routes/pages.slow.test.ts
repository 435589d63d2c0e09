import { once } from 'node:events'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliDecompressSync, gzipSync } from 'node:zlib'
import test, { type ExecutionContext } from 'ava'
import { readPageFiles } from '../page-files.ts'
import { serveApi, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

const INDEX =
  '<!doctype html><title>Konorkestra</title><script type="module" src="/assets/app-4F2A7K1Q.js"></script>'
const SCRIPT = 'console.log("a script that is long enough to be worth compressing")\n'.repeat(50)

async function servePages(t: ExecutionContext) {
  const folder = await mkdtemp(join(tmpdir(), 'konor-pages-'))
  t.teardown(() => rm(folder, { recursive: true }))
  await mkdir(join(folder, 'assets'))
  await writeFile(join(folder, 'index.html'), INDEX)
  await writeFile(join(folder, '.stamp'), 'of the build')
  await writeFile(join(folder, 'assets', 'worker.js'), SCRIPT)
  await writeFile(join(folder, 'icon.svg'), '<svg xmlns="http://www.w3.org/2000/svg"/>')
  await writeFile(join(folder, 'assets', 'app-4F2A7K1Q.js'), SCRIPT)
  await writeFile(join(folder, 'assets', 'app-4F2A7K1Q.js.gz'), gzipSync(`${SCRIPT}// by the build`))
  return serveApi(t, await startTestCentral(t), { pages: await readPageFiles(folder) })
}

/** Sends a raw request. `fetch` would normalize the path and decompress the body. */
async function raw(url: string, path: string, headers: Record<string, string> = {}) {
  const { hostname, port } = new URL(url)
  const [answer] = (await once(get({ hostname, port, path, headers }), 'response')) as [IncomingMessage]
  const pieces: Buffer[] = []
  for await (const piece of answer) pieces.push(piece as Buffer)
  return { status: answer.statusCode, headers: answer.headers, body: Buffer.concat(pieces) }
}

test('every inspector URL serves the page without a key and is revalidated each time', async t => {
  const { url } = await servePages(t)
  const addresses = ['/', '/groups/payments-prod?at=12', '/nodes', '/nodes/n1', '/config/teams/a/b', '/jobs']
  const others = ['/jobs/01J', '/policies/strong', '/requests/7', '/actors/sub/web/n1', '/audit?index=9-9']
  for (const address of [...addresses, ...others]) {
    const page = await fetch(`${url}${address}`)
    t.is(page.status, 200, address)
    t.is(await page.text(), INDEX)
    t.is(page.headers.get('content-type'), 'text/html; charset=utf-8')
    t.is(page.headers.get('cache-control'), 'no-cache')
    t.regex(page.headers.get('content-security-policy') ?? '', /^default-src 'none'; script-src 'self'; /)
  }
  const tag = (await fetch(url)).headers.get('etag') ?? ''
  t.is((await raw(url, '/', { 'if-none-match': tag })).status, 304)
  t.is((await fetch(`${url}/icon.svg`)).headers.get('content-type'), 'image/svg+xml')
})

test('hashed assets are cached forever, and compressed by the build or once in memory', async t => {
  const { url } = await servePages(t)
  const plain = await raw(url, '/assets/app-4F2A7K1Q.js')
  t.is(plain.body.toString(), SCRIPT)
  t.is(plain.headers['cache-control'], 'public, max-age=31536000, immutable')
  const { headers } = await raw(url, '/assets/worker.js')
  t.is(headers['cache-control'], 'no-cache', 'its name stays when its content changes')
  const br = await raw(url, '/assets/app-4F2A7K1Q.js', { 'accept-encoding': 'gzip, deflate, br' })
  t.is(br.headers['content-encoding'], 'br')
  t.is(brotliDecompressSync(br.body).toString(), SCRIPT)
  const gzip = await raw(url, '/assets/app-4F2A7K1Q.js', { 'accept-encoding': 'gzip, br;q=0' })
  t.deepEqual(gzip.body, gzipSync(`${SCRIPT}// by the build`))
})

test('no request path reaches the disk, and the API still requires a key', async t => {
  const { url } = await servePages(t)
  for (const path of ['/assets/none.js', '/assets/..%2Findex.html', '/assets/%2e%2e/index.html'])
    t.not((await raw(url, path)).status, 200, path)
  t.is((await raw(url, '/assets/none.js')).headers['cache-control'], 'no-store')
  for (const path of ['/api/v1/groups', '/api/v1/nowhere', '/nowhere', '/assets/a/b', '/.stamp'])
    t.is((await raw(url, path)).status, 401, path)
  const api = await fetch(`${url}/health`)
  t.is(api.headers.get('content-security-policy'), "default-src 'none'; frame-ancestors 'none'")
})

test('without a build, the page explains how to create one', async t => {
  const { url } = await serveApi(t, await startTestCentral(t))
  const page = await fetch(`${url}/groups/web`)
  t.is(page.status, 503)
  t.regex(await page.text(), /npm run build/)
  t.is((await readPageFiles('/there/is/no/such/folder')).size, 0)
})
