import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { readState, withClaim } from './state-file.ts'
import { watchRepository } from './watch.ts'

const SETTINGS = {
  heal: true,
  removeOrphans: true,
  logging: { level: 'info', format: 'text' },
  hooks: {},
} as const

/** A data directory in which every sync fails, because a file is where a folder must be created. */
function brokenServer(t: ExecutionContext, intervalMs: number) {
  const dataDir = tempDir(t)
  writeFileSync(join(dataDir, 'repositories'), '')
  const repositories = [{ name: '', url: dataDir, branch: 'main', path: '' }]
  const settings = { repositories, intervalMs, healthTimeoutMs: 1, buildTimeoutMs: 1, ...SETTINGS }
  return { settings: () => settings, version: '1', dataDir, only: [] }
}

test('a disk error fails the sync, and the next sync retries', async t => {
  const server = brokenServer(t, 1)
  const { dataDir } = server
  const ending = new AbortController()
  const logged: string[] = []
  await watchRepository({
    ...server,
    signal: ending.signal,
    log: line => {
      logged.push(line)
      if (logged.length === 2) ending.abort()
    },
  })
  t.is(logged.length, 2)
  for (const line of logged) t.regex(line, /^the run failed: EEXIST/)

  // The instance ID outlives the state file.
  const { instance } = await readState(dataDir)
  rmSync(join(dataDir, 'state.json'))
  t.is((await readState(dataDir)).instance, instance)
})

test('no trigger is lost while another process holds the lock, and a sync follows its release', async t => {
  const server = brokenServer(t, 3_600_000)
  const ending = new AbortController()
  const logged: string[] = []
  let watching = Promise.resolve()
  await withClaim(server.dataDir, async () => {
    await new Promise<void>(resolve => {
      const log = (line: string): void => {
        logged.push(line)
        if (logged.length === 2) ending.abort()
        resolve()
      }
      watching = watchRepository({ ...server, signal: ending.signal, log })
    })
  })
  setTimeout(() => ending.abort(), 5_000).unref()
  await watching
  t.regex(logged[0] ?? '', /another konta process is using.*waiting for it to finish/)
  t.regex(logged[1] ?? '', /^the run failed: EEXIST/)
})
