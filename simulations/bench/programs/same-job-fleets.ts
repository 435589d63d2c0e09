import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { ArrivalLatch } from '../arrival-latch.ts'
import type { BenchContext } from '../bench.ts'
import { startAgentProgram } from './agent.ts'
import { applyManifests, createToken, startCentralProgram, untilServed } from './central.ts'
import { startEtcd } from './etcd.ts'
import { expectStatus } from './http-client.ts'

export const NODES = 10
export const CLIENTS_PER_NODE = 10
const GROUP = 'fleet'
const START = { timeoutMs: 120_000 }
/** The default limit of etcd is 128. */
const PUTS_PER_TRANSACTION = 100

export type Entries = Readonly<Record<string, string>>

/** `value` stores the set as one etcd value. `keys` stores one etcd key per entry. */
export type Layout = 'value' | 'keys'

/** A server, its nodes and their clients. */
export interface Fleet {
  /** The server and the nodes. */
  readonly daemons: readonly ChildProgram[]
  /** One `node-clients` program per node. */
  readonly clients: readonly ChildProgram[]
  /** Returns a function that writes the change, and resolves when the writer knows that every client has it. */
  prepare(key: string, value: string): () => Promise<unknown>
}

/** With a quorum of 100 %, a job succeeds only when every process on every node has acknowledged the revision. */
export async function startKonorFleet(context: BenchContext, entries: Entries): Promise<Fleet> {
  const { program, http } = await startCentralProgram(context)
  await applyManifests(http, [
    { kind: 'ConfigSet', metadata: { path: '/data' }, spec: { entries } },
    { kind: 'Policy', metadata: { name: 'all' }, spec: { uses: 'eventual', with: { quorum: '100%' } } },
    { kind: 'Group', metadata: { name: GROUP }, spec: { sets: ['/data'], policy: 'all' } },
  ])
  const token = await createToken(http, GROUP, NODES)
  const agents = Array.from({ length: NODES }, (_, at) => startAgentProgram(context, `n${at}`, token))
  await untilServed(http, GROUP, NODES)
  return {
    daemons: [program, ...agents.map(agent => agent.program)],
    clients: await Promise.all(agents.map(({ socketPath }) => startClients(context, 'konor', socketPath))),
    prepare: (key, value) => async () =>
      expectStatus(
        await http.send('PUT', `/api/v1/config/data/${key}`, { value }, { prefer: 'wait=60' }),
        200,
      ),
  }
}

/** Returns undefined without etcd. The writer encodes the whole value before the clock starts. */
export async function startEtcdFleet(
  context: BenchContext,
  entries: Entries,
  layout: Layout,
): Promise<Fleet | undefined> {
  const etcd = await startEtcd(context)
  if (etcd === undefined) return undefined
  const { client } = etcd
  const put = (key: string, value: string) => client.put(`${layout}/set/${key}`).value(value)
  const puts =
    layout === 'value'
      ? [put('all', JSON.stringify(entries))]
      : Object.entries(entries).map(([key, value]) => put(key, value))
  for (let at = 0; at < puts.length; at += PUTS_PER_TRANSACTION) {
    const success = await Promise.all(puts.slice(at, at + PUTS_PER_TRANSACTION).map(one => one.op()))
    await client.kv.txn({ success })
  }
  const nodes = await Promise.all(
    Array.from({ length: NODES }, async (_, at) => {
      const directory = tempDir(context)
      const node = await startScript(context, 'etcd-node.js', [etcd.url, layout, `n${at}`, directory])
      return { node, clients: await startClients(context, 'etcd', join(directory, 'node.sock')) }
    }),
  )
  const acknowledged = new ArrivalLatch(NODES)
  const watcher = await client.watch().prefix(`${layout}/acks/`).create()
  watcher.on('put', pair => acknowledged.arrived(pair.value.toString()))
  context.teardown(() => watcher.cancel())
  const current = { ...entries }
  return {
    daemons: [etcd.program, ...nodes.map(({ node }) => node)],
    clients: nodes.map(({ clients }) => clients),
    prepare(key, value) {
      current[key] = value
      const request = layout === 'value' ? put('all', JSON.stringify(current)) : put(key, value)
      return async () => acknowledged.all((await request.exec()).header.revision)
    },
  }
}

function startClients(
  context: BenchContext,
  system: 'konor' | 'etcd',
  socket: string,
): Promise<ChildProgram> {
  return startScript(context, 'node-clients.js', [system, socket, String(CLIENTS_PER_NODE), GROUP])
}

async function startScript(
  context: BenchContext,
  script: string,
  args: readonly string[],
): Promise<ChildProgram> {
  const file = fileURLToPath(new URL(script, import.meta.url))
  const program = new ChildProgram(context, process.execPath, [file, ...args])
  await program.waitForOutput(/^up$/m, START)
  return program
}
