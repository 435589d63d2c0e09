import { join } from 'node:path'
import { jetstreamManager } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'
import { startNats } from '../../../simulations/kit/nats-servers.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { logNames } from './log-names.ts'
import { logStream } from './log-streams.ts'

const testWithNats = testWith('nats-server')

testWithNats(
  'the error names deny_purge as the reason that history cannot be dropped',
  async (t, program) => {
    const { url } = await startNats(t, program, 1)
    const connection = await connect({ servers: url })
    t.teardown(() => connection.close())
    const { streams } = await jetstreamManager(connection)
    await streams.add({ ...logStream(logNames('konor')), deny_purge: true })
    const directory = tempDir(t)
    const keyFile = join(directory, 'cluster.key')
    await spawnKonor(t, ['cluster-key', keyFile]).exited
    const places = ['--data', directory, '--http', '127.0.0.1:0', '--link', '127.0.0.1:0']
    const up = spawnKonor(t, [
      'up',
      ...places,
      '--journal',
      url,
      '--cluster-key',
      keyFile,
      '--keep-history',
      '9d',
    ])
    t.is((await up.exited).code, 2)
    t.regex(
      up.stderr,
      /--keep-history: an earlier version created the journal's stream with deny_purge[^]*--journal-name NEW/,
    )
  },
)
