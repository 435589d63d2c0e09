import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { FormerKey } from '../../../runtime/network/links/former-keys.ts'
import { temporaryStateHome } from '../../../simulations/kit/state-home.test.kit.ts'
import { ManagedFolder } from './managed-folder.ts'

process.env['XDG_STATE_HOME'] = temporaryStateHome()

/** Revision 1 replaces a public file, and revision 2 removes it. */
async function afterRemoval(t: ExecutionContext) {
  const root = fs.mkdtempSync(join(tmpdir(), 'konor-folder-'))
  t.teardown(() => fs.rmSync(root, { recursive: true }))
  const path = join(root, 'site')
  fs.writeFileSync(path, 'packaged')
  fs.chmodSync(path, 0o644)
  const folder = new ManagedFolder({ group: 'g', prefix: 'p', path: root }, () => {})
  const add = (revision: number, isSecret = false): Promise<boolean> =>
    folder.write({ revision, files: [{ path, text: 'x', member: { folder: root, name: 'site', isSecret } }] })
  const drop = (revision: number, why: Partial<FormerKey> = {}): Promise<boolean> =>
    folder.write({
      revision,
      files: [],
      formerKeys: async () => [{ key: 'p/site', wasSealed: false, revision, ...why }],
    })
  await add(1)
  await drop(2)
  return { path, add, drop }
}

test('a removed file that returns with a secret is private', async t => {
  const { path, add } = await afterRemoval(t)
  await add(3, true)
  t.is(fs.statSync(path).mode & 0o777, 0o600)
})

test('an undo restores no original whose removal central has forgotten', async t => {
  const { path, add, drop } = await afterRemoval(t)
  await add(200)
  await drop(201, { undoneTo: 199 })
  t.false(fs.existsSync(path))
})
