import test from 'ava'
import { reachableLink, reachableUrl } from './reachable-addresses.ts'

test('a central bound to a wildcard is reached at its advertised host', t => {
  const bound = 'http://127.0.0.1:7600'
  t.is(reachableUrl(bound, '0.0.0.0:7600', 'konor-1:7601'), 'http://konor-1:7600')
  t.is(reachableUrl('https://[::1]:7600', '[::]:0', '[fd00::1]:7601'), 'https://[fd00::1]:7600')
  t.is(reachableUrl(bound, '127.0.0.1:0', 'konor-1:7601'), bound)
  t.is(reachableUrl(bound, '0.0.0.0:7600', undefined), bound)
})

test('only a wildcard link address is replaced with the REST host', t => {
  t.is(reachableLink('https://konor-1:7600', '0.0.0.0:7601'), 'konor-1:7601')
  t.is(reachableLink('https://[fd00::1]:7600', '[::]:7601'), '[fd00::1]:7601')
  t.is(reachableLink('https://konor-1:7600', '10.0.0.1:7601'), '10.0.0.1:7601')
})
