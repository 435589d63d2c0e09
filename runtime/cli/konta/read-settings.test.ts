import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { reloadedSettings } from './read-settings.ts'

test('picks up a rotated token file without a reload, and retains the token while the file is missing', async t => {
  const [file, token] = [join(tempDir(t), 'konta.yaml'), join(tempDir(t), 'token')]
  writeFileSync(file, `repository: { url: /repository, token_file: ${token} }\n`)
  writeFileSync(token, 'first\n')
  const settings = await reloadedSettings(file, {}, { add: () => undefined } as unknown as Reloads, () => {})
  writeFileSync(token, 'second\n')
  t.is(settings().repositories[0]?.token, 'second')
  rmSync(token)
  t.is(settings().repositories[0]?.token, 'second')
})
