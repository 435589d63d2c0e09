import { benchJetStream } from '../../../runtime/journal/jetstream/jetstream.bench.ts'
import { startNats } from '../../kit/nats-servers.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'

const REPLICAS = 3

export const logBench: Bench = {
  name: 'log',
  about: `journal appends on ${REPLICAS} NATS servers that sync every write, alternating with the plain NATS client`,
  async run(context) {
    const { path, missing } = needSystemProgram('nats-server')
    if (path === undefined) {
      context.log(missing)
      return []
    }
    const { url } = await startNats(context, path, REPLICAS)
    const rates = await benchJetStream(url, REPLICAS)
    return rates.map(({ what, journal, bare }): Figure => ({
      name: `appends, ${what}`,
      unit: '/s',
      ours: { value: journal },
      beside: { name: 'bare publish', value: bare },
      goals: [{ of: 'ratio', atLeast: 1 / 1.2 }],
    }))
  },
}
