import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import { type Bench, withinScope } from '../bench.ts'
import { measureCost } from '../port/relay-cost.ts'
import { measureRestarts } from '../port/restarts.ts'
import { SERVERS } from '../port/servers.ts'

export const portBench: Bench = {
  name: 'port',
  about: 'the cost of konor run --port, and failed requests in restarts, beside nginx as a reverse proxy',
  async run({ log }) {
    const names = ['nginx', 'wrk', ...SERVERS.flatMap(({ program }) => program ?? [])] as const
    const missing = names.flatMap(name => needSystemProgram(name).missing ?? [])
    for (const message of missing) log(message)
    if (missing.length > 0) return []
    return [...(await withinScope(log, measureCost)), ...(await withinScope(log, measureRestarts))]
  },
}
