import { mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { silentLogger } from '../logger.ts'
import { AuditFile, BUFFERED_LENGTH_MAX } from './audit-file.ts'
import { nodeClock } from './node-clock.ts'

async function open(t: ExecutionContext, path: string) {
  const errors: string[] = []
  const logger = { ...silentLogger, error: (_: object, message: string) => void errors.push(message) }
  const log = await AuditFile.open(path, nodeClock, logger)
  t.teardown(() => log.close())
  return { log, errors }
}

const linesOf = (path: string) =>
  readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .map(line => JSON.parse(line) as Record<string, unknown>)

test('the audit file is private, keeps earlier lines, and is created again after a rotation', async t => {
  const path = join(tempDir(t), 'audit.log')
  writeFileSync(path, '{"n":0}\n', { mode: 0o644 })
  const { log } = await open(t, path)
  log.write(0, { type: 'denied', n: 1, path: 'two\nlines' })
  await log.flush()
  renameSync(path, `${path}.1`)
  log.write(0, { type: 'denied', n: 2 })
  await log.flush()
  t.like(linesOf(`${path}.1`), [{ n: 0 }, { at: '1970-01-01T00:00:00.000Z', n: 1 }])
  t.like(linesOf(path), [{ n: 2 }])
  for (const file of [path, `${path}.1`]) t.is(statSync(file).mode & 0o777, 0o600)
})

test('lines wait while the audit file cannot be written, and a gap line counts the dropped ones', async t => {
  const path = join(tempDir(t), 'audit.log')
  const { log, errors } = await open(t, path)
  rmSync(path)
  mkdirSync(path)
  log.write(0, { type: 'audit', n: 1 })
  await log.flush()
  log.write(0, { type: 'audit', n: 2, filler: 'x'.repeat(BUFFERED_LENGTH_MAX) })
  log.write(0, { type: 'audit', n: 3 })
  await log.flush()
  t.is(errors.length, 1)
  rmSync(path, { recursive: true })
  await log.flush()
  t.like(linesOf(path), [{ n: 1 }, { n: 2 }, { type: 'gap', lines: 1 }])
})

test('an audit file in a missing directory cannot be opened', async t => {
  await t.throwsAsync(open(t, join(tempDir(t), 'missing', 'audit.log')), { code: 'ENOENT' })
})
