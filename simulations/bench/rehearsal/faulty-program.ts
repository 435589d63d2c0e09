import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { connect } from '../../../agent/sdk/index.ts'
import type { InjectedFault } from '../../../runtime/core/rehearsals/rehearsal-spec.ts'

// node faulty-program.js GROUP SOCKET NODE
//
// An SDK process whose latency, health and rejection rate come from its configuration. It connects when a line arrives
// on standard input, so that Node's startup time does not extend a fault.

/** `round` is the same in a trial's values and in the baseline values before it. */
interface Behavior {
  readonly round: number
  readonly slowP99Ms: number
  readonly rejectPercent: number
  /** A fault that these values cause. */
  readonly fault: InjectedFault
}

const [group = '', socket = '', node = ''] = process.argv.slice(2)
console.log('loaded')
await once(process.stdin, 'data')
const client = await connect<Behavior>({ group, socket, process: 'moody' })
const refuses = ({ rejectPercent = 0 }: Partial<Behavior>): boolean => Math.random() * 100 < rejectPercent

let timer: NodeJS.Timeout | undefined
function scheduleFault({ fault }: Partial<Behavior>): void {
  clearTimeout(timer)
  client.reportHealth(true)
  if (fault === undefined || (fault.node ?? node) !== node) return
  timer = setTimeout(() => {
    if (fault.kind === 'crash-loop') process.kill(process.pid, 'SIGKILL')
    else if (fault.kind === 'restart-loop') void client.close().then(() => process.exit(0))
    else {
      client.reportHealth(false, 'injected')
      timer = setTimeout(() => client.reportHealth(true), fault.forMs)
    }
  }, fault.atMs)
}

scheduleFault(client.snapshot.values)
if (refuses(client.snapshot.values)) client.refuse('not in the mood')
client.onChange(async ({ previous, next }) => {
  scheduleFault(next.values)
  const { round, slowP99Ms = 0 } = next.values
  // Exponentially distributed, as `--slow` specifies. The step between rounds is not measured, so it is not slowed.
  if (round === previous.values.round) await pause((-Math.log(1 - Math.random()) * slowP99Ms) / Math.log(100))
  if (refuses(next.values)) throw new Error('not in the mood')
})
