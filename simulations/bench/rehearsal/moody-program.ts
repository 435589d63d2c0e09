import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { connect } from '../../../agent/sdk/index.ts'

// node moody-program.js GROUP SOCKET
//
// An SDK process whose latency and rejection rate come from its configuration. It connects when a line arrives on
// standard input, so that Node's startup time does not extend a fault.

/** `round` is the same in a trial's values and in the baseline values before it. */
interface Behavior {
  readonly round: number
  readonly slowP99Ms: number
  readonly rejectPercent: number
  /** The process exits this long after it loads the values. */
  readonly loop: { readonly kind: string; readonly atMs: number }
}

const [group = '', socket = ''] = process.argv.slice(2)
console.log('loaded')
await once(process.stdin, 'data')
const client = await connect<Behavior>({ group, socket, process: 'moody' })
const refuses = ({ rejectPercent = 0 }: Partial<Behavior>): boolean => Math.random() * 100 < rejectPercent

let ending: NodeJS.Timeout | undefined
function endLater({ loop }: Partial<Behavior>): void {
  clearTimeout(ending)
  if (loop === undefined) return
  ending = setTimeout(() => {
    if (loop.kind === 'crash-loop') process.kill(process.pid, 'SIGKILL')
    else void client.close().then(() => process.exit(0))
  }, loop.atMs)
}

endLater(client.snapshot.values)
if (refuses(client.snapshot.values)) client.refuse('not in the mood')
client.onChange(async ({ previous, next }) => {
  endLater(next.values)
  const { round, slowP99Ms = 0 } = next.values
  // Exponentially distributed, as `--slow` specifies. The step between rounds is not measured, so it is not slowed.
  if (round === previous.values.round) await pause((-Math.log(1 - Math.random()) * slowP99Ms) / Math.log(100))
  if (refuses(next.values)) throw new Error('not in the mood')
})
