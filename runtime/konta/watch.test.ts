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

/** A data directory in which every pass fails: there is a file where a folder has to be made. */
function brokenServer(t: ExecutionContext, intervalMs: number) {
  const dataDir = tempDir(t)
  writeFileSync(join(dataDir, 'repositories'), '')
  const repositories = [{ name: '', url: dataDir, branch: 'main', path: '' }]
  const settings = { repositories, intervalMs, healthTimeoutMs: 1, buildTimeoutMs: 1, ...SETTINGS }
  return { settings: () => settings, version: '1', dataDir, only: [] }
}

test('an error of the disk is a pass that failed, and the next one tries again', async t => {
  const server = brokenServer(t, 1)
  const { dataDir } = server
  const ending = new AbortController()
  const said: string[] = []
  await watchRepository({
    ...server,
    signal: ending.signal,
    say: line => {
      said.push(line)
      if (said.length === 2) ending.abort()
    },
  })
  t.is(said.length, 2)
  for (const line of said) t.regex(line, /^the run failed: EEXIST/)

  // The name on its containers outlives the state.
  const { instance } = await readState(dataDir)
  rmSync(join(dataDir, 'state.json'))
  t.is((await readState(dataDir)).instance, instance)
})

test('while somebody else is at work nothing that rang is lost: it looks as soon as they have ended', async t => {
  const server = brokenServer(t, 3_600_000)
  const ending = new AbortController()
  const said: string[] = []
  let watching = Promise.resolve()
  await withClaim(server.dataDir, async () => {
    await new Promise<void>(resolve => {
      const say = (line: string): void => {
        said.push(line)
        if (said.length === 2) ending.abort()
        resolve()
      }
      watching = watchRepository({ ...server, signal: ending.signal, say })
    })
  })
  setTimeout(() => ending.abort(), 5_000).unref()
  await watching
  t.regex(said[0] ?? '', /another konta process is using.*waiting for it to finish/)
  t.regex(said[1] ?? '', /^the run failed: EEXIST/)
})
