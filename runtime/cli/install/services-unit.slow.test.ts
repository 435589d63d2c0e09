import { chmodSync, chownSync, lchownSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { assertOwnedByRoot } from './services-unit.ts'

const testAsRoot =
  process.geteuid?.() === 0 ? test : testWithout('File ownership is not tested: it needs root.')

testAsRoot('a services file is refused if another user controls a folder or link on its path', t => {
  const folder = tempDir(t)
  const [real, link] = [join(folder, 'real'), join(folder, 'link')]
  const check = (): void => assertOwnedByRoot(join(link, 's.yaml'))
  mkdirSync(join(real, 'deep'), { recursive: true, mode: 0o755 })
  writeFileSync(join(real, 'deep', 's.yaml'), '', { mode: 0o644 })
  symlinkSync(join(real, 'deep'), link)
  t.notThrows(check)
  chmodSync(real, 0o775)
  t.throws(check, { message: /another user can change \S+\/real;/ })
  chmodSync(real, 0o755)
  chownSync(real, 1234, 0)
  t.throws(check, { message: /another user can change \S+\/real;/ })
  lchownSync(link, 1234, 0)
  t.throws(check, { message: /another user can change \S+\/link;/ })
})
