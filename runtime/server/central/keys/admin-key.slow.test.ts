import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'

test('an existing cluster gets no new root key, and a start without the file logs a warning', async t => {
  const dataDir = join(tempDir(t), 'data')
  const [file, aside] = [join(dataDir, 'admin.key'), join(dataDir, 'moved.key')]
  const warningsAtStart = async (): Promise<readonly string[]> => {
    const warnings: string[] = []
    const warn = (_: object, message: string): number => warnings.push(message)
    const central = await startTestCentral(t, { dataDir, logger: { ...silentLogger, warn } })
    await central.close()
    return warnings
  }
  t.deepEqual(await warningsAtStart(), [])
  renameSync(file, aside)
  t.regex((await warningsAtStart()).join(), /admin\.key is missing: restore it/)
  t.false(existsSync(file))
  writeFileSync(file, 'konor_of-another-cluster\n')
  t.regex((await warningsAtStart()).join(), /admin\.key is not a valid key for this cluster/)
  renameSync(aside, file)
  t.deepEqual(await warningsAtStart(), [])
})

test('central refuses to start on a journal without its cluster key', async t => {
  const dataDir = join(tempDir(t), 'data')
  const [file, aside] = [join(dataDir, 'cluster.key'), join(dataDir, 'moved.key')]
  await (await startTestCentral(t, { dataDir })).close()
  renameSync(file, aside)
  const refusal = await t.throwsAsync(startTestCentral(t, { dataDir }), { code: 'KONOR_JOURNAL_KEY_MISSING' })
  t.true(refusal?.message.includes(file))
  t.false(existsSync(file))
  renameSync(aside, file)
  await t.notThrowsAsync(startTestCentral(t, { dataDir }))
})

test('the root key rotates itself, and the old key stays invalid even if its file is restored', async t => {
  const dataDir = join(tempDir(t), 'data')
  const file = join(dataDir, 'admin.key')
  const { root, person, withKey, close } = await startTestCentral(t, { dataDir })
  const old = readFileSync(file, 'utf8')
  t.is((await (await person('ana'))('POST', 'keys/rotation')).status, 403, 'a key like any other')
  const made = await root('POST', 'keys/rotation')
  t.like(made, { status: 201, body: { id: 'admin', readOnly: false } })
  t.is((await root('GET', 'whoami')).status, 401)
  t.like((await withKey(made.body['key'])('GET', 'whoami')).body, { name: 'admin', elsewhere: 'admin' })
  await close()
  t.is(readFileSync(file, 'utf8'), `${made.body['key']}\n`)
  writeFileSync(file, old)
  const again = await startTestCentral(t, { dataDir })
  t.is(readFileSync(file, 'utf8'), `${made.body['key']}\n`)
  t.is((await again.withKey(old.trim())('GET', 'whoami')).status, 401)
  t.is((await again.root('POST', 'keys/rotation')).status, 201, 'and so on')
})
