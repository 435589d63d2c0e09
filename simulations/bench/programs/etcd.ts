import { Etcd3 } from 'etcd3'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'

export interface EtcdServer {
  readonly program: ChildProgram
  readonly url: string
  readonly client: Etcd3
}

/**
 * Starts a single etcd with default settings, which syncs its log before it acknowledges, on the same file system as
 * our data. If etcd is unavailable, it logs why and returns undefined, and the results have no baseline.
 */
export async function startEtcd(context: BenchContext): Promise<EtcdServer | undefined> {
  const program = needSystemProgram('etcd')
  if (program.path === undefined) {
    context.log(program.missing)
    return undefined
  }
  const directory = tempDir(context)
  const clients = `http://127.0.0.1:${await freePort()}`
  const peers = `http://127.0.0.1:${await freePort()}`
  const options = {
    'data-dir': directory,
    'listen-client-urls': clients,
    'advertise-client-urls': clients,
    'listen-peer-urls': peers,
    'initial-advertise-peer-urls': peers,
    'initial-cluster': `default=${peers}`,
  }
  const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`)
  const server = new ChildProgram(context, program.path, flags, { logsToFile: true })
  const client = new Etcd3({ hosts: clients })
  context.teardown(() => client.close())
  await pollUntil('etcd answers', async () => (await client.put('ready').value('yes')) !== undefined, {
    onTimeout: () => server.describe(),
  })
  return { program: server, url: clients, client }
}
