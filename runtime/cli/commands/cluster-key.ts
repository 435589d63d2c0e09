import { open } from 'node:fs/promises'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'

export function declareClusterKey(program: CliCommand): void {
  program
    .command('cluster-key')
    .summary('create the shared key for a high availability cluster')
    .description(
      'Create the shared key for a high availability cluster. Anyone who has this key can act as a central of the cluster. Copy it only to the machines that run central.',
    )
    .argument('[file]', 'output file, readable only by its owner (default: standard output)')
    .example('konor cluster-key cluster.key', 'Create the key, once per cluster')
    .next('konor up --journal nats://HOST:PORT --cluster-key cluster.key.')
    .run(async (session, file: string | undefined) => {
      const { newClusterKey } = await import('../../server/central/keys/cluster-keys.ts')
      const key = newClusterKey(nodeRandom)
      if (file === undefined) return void (await session.io.outWithBackpressure(key))
      await writeNew(file, key)
      session.io.note(`wrote ${file}: copy it to each machine that runs central`)
    })
}

/** Never overwrites a file, because every agent must rejoin a cluster whose key is lost. */
async function writeNew(file: string, key: string): Promise<void> {
  try {
    const handle = await open(file, 'wx', 0o600)
    try {
      await handle.writeFile(key)
      await handle.sync()
    } finally {
      await handle.close()
    }
  } catch (cause) {
    const alreadyExists = (cause as NodeJS.ErrnoException).code === 'EEXIST'
    const why = alreadyExists
      ? `${file} already exists, and a cluster key is never overwritten`
      : `cannot write ${file}`
    throw usageError(why, { cause })
  }
}
