import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { connect } from '../../../agent/sdk/index.ts'

// node moody-program.js GROUP SOCKET
// A program on the SDK that is as slow, and refuses as often, as its values say. It connects when a line comes on its
// standard input, so that the time Node takes to start is no part of a fault.

/** `round` is the same in the calm values before a trial and in the trial's own. */
interface Moods {
  readonly round: number
  readonly slowP99Ms: number
  readonly rejectPercent: number
  /** The program ends this long after it loads the values. */
  readonly loop: { readonly kind: string; readonly atMs: number }
}

const [group = '', socket = ''] = process.argv.slice(2)
console.log('loaded')
await once(process.stdin, 'data')
const client = await connect<Moods>({ group, socket, process: 'moody' })
const refuses = ({ rejectPercent = 0 }: Partial<Moods>): boolean => Math.random() * 100 < rejectPercent

let ending: NodeJS.Timeout | undefined
function endLater({ loop }: Partial<Moods>): void {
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
  // Exponential, as `--slow` says. The step from one round to the next is not measured, and so not slowed.
  if (round === previous.values.round) await pause((-Math.log(1 - Math.random()) * slowP99Ms) / Math.log(100))
  if (refuses(next.values)) throw new Error('not in the mood')
})
