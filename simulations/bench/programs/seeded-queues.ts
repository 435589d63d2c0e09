// Models of how jobs reach workers. In each, a change restarts a worker, which then takes no job for 5 to 60 s.

import type { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import { drawPoisson } from './seeded-traffic.ts'
import { SLOT_S, type Traffic } from './symptom-rollout.ts'

export interface QueueOptions {
  readonly nodes: number
  /** The mean for each node. */
  readonly jobsPerMinute: number
  /** A worker with the change takes no job. */
  readonly isBroken?: boolean
}

/** Returns each node's jobs in one slot. `rate` is a node's mean for a slot. */
type Model = (
  random: SeededRandom,
  nodes: number,
  rate: number,
) => (second: number, isUp: readonly boolean[]) => readonly number[]

const shared =
  (factorAt: (random: SeededRandom) => (second: number) => number, speedOf = (_node: number) => 1): Model =>
  (random, nodes, rate) => {
    const factor = factorAt(random)
    return (second, isUp) => {
      const speeds = isUp.map((up, node) => (up ? speedOf(node) : 0))
      const [arriving, all] = [nodes * rate * factor(second), speeds.reduce((sum, one) => sum + one, 0)]
      return speeds.map(speed => (speed === 0 ? 0 : drawPoisson(random, (arriving * speed) / all)))
    }
  }

/** A stopped worker's place goes to the one that has waited longest, and it then waits itself. */
const places =
  (countOf: (nodes: number) => number): Model =>
  (random, nodes, rate) => {
    const first = random.integer(nodes)
    let order = Array.from({ length: nodes }, (_, index) => (first + index) % nodes)
    return (_, isUp) => {
      order = [...order.filter(node => isUp[node]), ...order.filter(node => !isUp[node])]
      return isUp.map((up, node) =>
        up && order.indexOf(node) < countOf(nodes) ? drawPoisson(random, rate) : 0,
      )
    }
  }

/** Alternates between on and off, after times with these means. */
function onAndOff(random: SeededRandom, onS: number, offS: number): () => boolean {
  let isOn = random.fraction() < onS / (onS + offS)
  return () => (isOn = random.fraction() < SLOT_S / (isOn ? onS : offS) ? !isOn : isOn)
}

export const QUEUES = {
  'a shared queue': shared(() => () => 1),
  'a shared queue, and one host is three times slower': shared(
    () => () => 1,
    node => (node === 0 ? 1 / 3 : 1),
  ),
  'a queue that runs empty': shared(random => {
    const emptyS = random.fraction() * 600
    return second => Number(second < emptyS)
  }),
  'batches of five minutes, with pauses of two': shared(random => {
    const isOn = onAndOff(random, 300, 120)
    return () => (isOn() ? 1.4 : 0)
  }),
  'a scheduler whose leader moves': places(() => 1),
  'a standby consumer': places(nodes => nodes - 1),
  'three tenants for each node, each idle half of the time': (random, nodes, rate) => {
    const tenants = Array.from({ length: nodes }, () =>
      Array.from({ length: 3 }, () => onAndOff(random, 600, 600)),
    )
    return (_, isUp) =>
      tenants.map((own, node) =>
        drawPoisson(random, (own.filter(isOn => isOn() && isUp[node]).length * rate) / 1.5),
      )
  },
} satisfies Readonly<Record<string, Model>>

export function queueTraffic(model: Model, random: SeededRandom, options: QueueOptions): Traffic {
  const { nodes, jobsPerMinute, isBroken = false } = options
  const restartsS = Array.from({ length: nodes }, () => (isBroken ? Infinity : 5 + 55 * random.fraction()))
  const jobsAt = model(random, nodes, (jobsPerMinute * SLOT_S) / 60)
  return (second, changedAt) => {
    const isUp = changedAt.map((at, node) => at === undefined || second >= at + (restartsS[node] ?? 0))
    return jobsAt(second, isUp).map(jobs => ({ jobs }))
  }
}
