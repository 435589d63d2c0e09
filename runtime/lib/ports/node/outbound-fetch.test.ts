import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import process from 'node:process'
import test from 'ava'
import { outboundFetch } from './outbound-fetch.ts'
import { proxyFor, proxyWarnings } from './proxy-rules.ts'

const BOTH = { HTTPS_PROXY: 'secure:3128', http_proxy: 'http://plain:8080', HTTP_PROXY: 'http://unused' }

test('the URL scheme selects the proxy variable, and local addresses bypass the proxy', t => {
  const hostFor = (url: string): string | undefined => proxyFor(new URL(url), BOTH)?.host
  t.is(hostFor('https://a.example'), 'secure:3128')
  t.is(hostFor('http://a.example'), 'plain:8080')
  for (const host of [
    'localhost',
    '127.9.9.9',
    '[::1]',
    '[::ffff:127.0.0.1]',
    'a.b.svc',
    'a.b.svc.cluster.local.',
  ])
    t.is(hostFor(`http://${host}:1`), undefined, host)
})

test('NO_PROXY accepts domains, ports, addresses and ranges', t => {
  const NO_PROXY =
    'A.example, .b.example *.c.example,d.example:8443,10.0.0.0/8,fd00::/8,[2001:db8::1]:443,1.2.3.4/99,'
  const isDirect = (host: string): boolean =>
    proxyFor(new URL(`https://${host}`), { ...BOTH, NO_PROXY }) === undefined
  const direct = [
    'a.example',
    'x.a.example',
    'b.example',
    'x.c.example',
    'd.example:8443',
    '10.1.2.3',
    '[fd00::1]',
  ]
  t.true([...direct, '[2001:db8::1]'].every(isDirect))
  t.false(['xa.example', 'd.example', '11.0.0.1', '1.2.3.4', '[2001:db8::1]:1'].some(isDirect))
  t.is(proxyFor(new URL('https://a.example'), { ...BOTH, no_proxy: '*' }), undefined)
})

test('a variable that is not an HTTP proxy is ignored, with a warning that omits the password', t => {
  const variables = { HTTPS_PROXY: 'socks5://me:hunter2@proxy:1080' }
  t.is(proxyFor(new URL('https://a.example'), variables), undefined)
  t.regex(proxyWarnings(variables).join(), /^HTTPS_PROXY is ignored(?!.*hunter2)/)
  t.deepEqual(proxyWarnings(BOTH), [])
})

test('requests reach the proxy with its credentials, and a failed tunnel names the proxy once', async t => {
  const tunnels: string[] = []
  const proxy = createServer(({ url, headers }, response) =>
    response.writeHead(url?.includes('login') ? 407 : 200).end(`${url} ${headers['proxy-authorization']}`),
  )
  proxy.on('connect', ({ url = '' }, socket) => {
    tunnels.push(url)
    socket.end(url.startsWith('denied') ? 'HTTP/1.1 403 Forbidden\r\n\r\n' : '')
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => proxy.close().closeAllConnections())
  const address = `http://me:p%40ss@127.0.0.1:${(proxy.address() as AddressInfo).port}`
  Object.assign(process.env, { http_proxy: address, https_proxy: address, no_proxy: 'other.invalid' })
  const response = await outboundFetch('http://plain.invalid/a', {})
  t.is(await response.text(), `http://plain.invalid/a Basic ${btoa('me:p@ss')}`)
  t.like(await t.throwsAsync(outboundFetch('https://denied.invalid', {})), { cause: { code: 'PROXY_403' } })
  t.like(await t.throwsAsync(outboundFetch('https://closed.invalid', {})), {
    cause: { code: 'PROXY_UND_ERR_SOCKET' },
  })
  t.like(await t.throwsAsync(outboundFetch('http://login.invalid', {})), { cause: { code: 'PROXY_407' } })
  t.deepEqual(tunnels, ['denied.invalid:443', 'closed.invalid:443'])
})
