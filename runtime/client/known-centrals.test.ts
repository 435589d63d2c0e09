import test from 'ava'
import { KnownCentrals } from './known-centrals.ts'

test('configured centrals are tried in order, followed by discovered ones', t => {
  const centrals = new KnownCentrals('https://a:7600/, https://b:7600')
  t.is(centrals.url, 'https://a:7600')
  centrals.learn(['https://b:7600', 'https://c:7600', 'http://d:7600', 'nonsense'])
  t.is(centrals.names, 'https://a:7600, https://b:7600, https://c:7600')
  for (const url of ['https://b:7600', 'https://c:7600', 'https://a:7600']) {
    const failed = centrals.url
    // Two concurrent requests fail at the same central.
    centrals.failOver(failed)
    centrals.failOver(failed)
    t.is(centrals.url, url)
  }
})

test('a loopback client never learns a remote address', t => {
  const centrals = new KnownCentrals('http://127.0.0.1:7600')
  centrals.learn(['http://central.example:7600', 'http://127.0.0.1:7610'])
  t.is(centrals.names, 'http://127.0.0.1:7600, http://127.0.0.1:7610')
})
