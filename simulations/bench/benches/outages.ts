import { setTimeout as pause } from 'node:timers/promises'
import { type Bench, type BenchContext, withinScope } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { type Mechanism, MECHANISMS } from '../outages/mechanisms.ts'
import { NODES, type Outcome, replay } from '../outages/replay.ts'
import { startCentralProgram } from '../programs/central.ts'

/** A replay mostly waits, so several run at once. Their starts are spread, because each launches eight processes. */
const LANES = 3
const STAGGER_MS = 20_000

interface Result {
  readonly mechanism: Mechanism
  readonly guarded: Outcome
  readonly gradual: Outcome
}

export const outagesBench: Bench = {
  name: 'outages',
  about: `failure mechanisms of bad changes on ${NODES} real nodes, under guarded and gradual, without health checks`,
  isOnlyByName: true,
  async run(context) {
    const all = Object.keys(MECHANISMS) as Mechanism[]
    const queue = all.entries()
    const results: Result[] = []
    const lane = async (_: unknown, index: number): Promise<void> => {
      await pause(index * STAGGER_MS)
      for (const [at, mechanism] of queue)
        results[at] = await withinScope(
          line => context.log(line),
          scope => compare(scope, mechanism),
        )
    }
    await Promise.all(Array.from({ length: LANES }, lane))
    return results.map(rowOf)
  },
}

async function compare(context: BenchContext, mechanism: Mechanism): Promise<Result> {
  const { http } = await startCentralProgram(context)
  const run = async (policy: string): Promise<Outcome> => {
    const outcome = await replay(context, http, policy, mechanism)
    context.log(`${mechanism} under ${policy} reached ${outcome.reached}: ${outcome.reason}`)
    if (outcome.reached === 0 && mechanism !== 'outdated')
      throw new Error(`no node loaded the value ${mechanism}`)
    return outcome
  }
  const [guarded, gradual] = await Promise.all([run('guarded'), run('gradual')])
  return { mechanism, guarded, gradual }
}

function rowOf({ mechanism, guarded, gradual }: Result): Figure {
  const person = ({ needsPerson }: Outcome): string => (needsPerson ? 'needs a person' : 'recovers')
  return {
    name: `nodes reached: ${MECHANISMS[mechanism]}`,
    unit: '',
    ours: { value: guarded.reached },
    beside: { name: 'gradual', value: gradual.reached },
    note: `guarded ${person(guarded)}, and gradual ${person(gradual)}`,
  }
}
