// The harness for a central and agents as child processes. `central.test.kit.ts` starts one in process instead.

import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { barriersOf } from './barriers.test.kit.ts'
import type { ChildProgram } from './child-program.test.kit.ts'
import { freePort } from './free-port.test.kit.ts'
import { KONOR_MAIN, spawnKonor, type RunResult, runKonor, type RunOptions } from './spawn-konor.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'
import { journalDirectory, placeJournal } from './test-journal.test.kit.ts'

export const MANIFEST = `apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /teams/payments }
spec: { entries: { rate-limit: 1000, region: eu } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: payments }
spec: { sets: [/teams/payments], policy: eventual }
`

/** Runs a central and agents as separate processes on free loopback ports, until the test ends. */
export async function startCluster(t: TeardownContext) {
  const home = tempDir(t)
  const [httpPort, linkPort] = [await freePort(), await freePort()]
  const url = `http://127.0.0.1:${httpPort}`
  writeFileSync(join(home, 'payments.yaml'), MANIFEST)
  const runnerConnections: string[] = []
  const onErrorLine = (line: string): void => {
    if (line.includes('"msg":"runner connected"'))
      runnerConnections.push((JSON.parse(line) as { node: string }).node)
  }
  const up = async (
    data = 'central',
    flags: readonly string[] = [],
    main = KONOR_MAIN,
  ): Promise<ChildProgram> => {
    const addresses = ['--http', `127.0.0.1:${httpPort}`, '--link', `127.0.0.1:${linkPort}`]
    const central = spawnKonor(t, ['up', '--data', data, ...addresses, ...flags, '-o', 'jsonl'], {
      cwd: home,
      main,
      onErrorLine,
    })
    await central.waitForOutput(/"httpUrl"/)
    return central
  }
  /** Returns the data directory with a stopped central's journal, for commands that inspect one. */
  const journalOf = (data = 'central'): Promise<string> =>
    journalDirectory(args => runKonor(home, args), resolve(home, data))
  /** Restores a backup for a central to start from. */
  const restore = async (backup: string, data: string, main = KONOR_MAIN): Promise<RunResult> => {
    const restored = await runKonor(home, ['restore', backup, '--data', data], { main })
    if (restored.code === 0) await placeJournal(args => runKonor(home, args), resolve(home, data))
    return restored
  }
  const key = (data = 'central'): string => readFileSync(resolve(home, data, 'admin.key'), 'utf8').trim()
  const konor = (args: readonly string[], options: RunOptions = {}): Promise<RunResult> =>
    runKonor(home, args, { ...options, env: { KONOR_URL: url, KONOR_API_KEY: key(), ...options.env } })
  /** Resolves when the socket is up. Use it for an agent that central cannot reach, or will refuse. */
  const unlinkedAgent = async (
    name: string,
    token?: string,
    flags: readonly string[] = [],
    main = KONOR_MAIN,
  ): Promise<ChildProgram> => {
    const own = ['--data', name, '--socket', join(home, `${name}.sock`), '--name', name]
    const tokens = token === undefined ? [] : ['--token', token]
    const started = spawnKonor(t, ['agent', ...own, ...tokens, ...flags, '-o', 'jsonl'], { cwd: home, main })
    await started.waitForOutput(/"socketPath"/)
    return started
  }
  /** Resolves when the agent has joined, and central has welcomed it. */
  const agent: typeof unlinkedAgent = async (...args) => {
    const started = await unlinkedAgent(...args)
    await started.waitForOutput(/central welcomed this node/)
    return started
  }
  /** Starts an agent with engines, and resolves when central can assign work to it. */
  const runner = async (
    name: string,
    token: string | undefined,
    ...engines: readonly string[]
  ): Promise<ChildProgram> => {
    const earlier = runnerConnections.length
    const started = await agent(
      name,
      token,
      engines.flatMap(engine => ['--engine', engine]),
    )
    await started.waitUntil('central knows its engines', () => runnerConnections.includes(name, earlier))
    return started
  }
  const call = (
    path: string,
    init: RequestInit & { headers?: Record<string, string> } = {},
  ): Promise<Response> =>
    fetch(`${url}${path}`, { ...init, headers: { 'x-api-key': key(), ...init.headers } })
  const barriers = barriersOf(async path => (await call(`/api/v1/${path}`)).json())
  return { home, url, up, agent, unlinkedAgent, runner, konor, call, key, journalOf, restore, ...barriers }
}
