import test from 'ava'
import { versionSkew } from './version-skew.ts'

test('releases are ordered, and builds of one release only differ', t => {
  t.is(versionSkew('0.1.0', '0.2.0+0a1b2c3d4e'), 'behind')
  t.is(versionSkew('0.9.7', '0.10.0'), 'behind')
  t.is(versionSkew('1.0.0+0a1b2c3d4e', '0.10.3'), 'ahead')
  for (const other of ['0.2.0', '0.2.0+ffffffffff', '0.2.0-rc.1', 'nightly'])
    t.is(versionSkew(other, '0.2.0+0a1b2c3d4e'), 'differs', other)
  t.is(versionSkew('0.2.0', '0.2.0'), undefined)
  t.is(versionSkew('', '0.2.0'), undefined)
})
