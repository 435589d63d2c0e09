import { setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { buildBaseCluster } from '../../rehearsal/base-cluster.ts'
import { rehearse } from '../../rehearsal/rehearse.ts'
import type { RehearsalSpec } from '../../../runtime/core/rehearsals/rehearsal-spec.ts'
import type { SeedMessage, WorkerMessage } from './worker-rehearser.ts'

/** A rehearsal worker thread. It builds the cluster once and runs each seed that it receives on a copy. */
const NICENESS = 10
// On Linux the priority is per thread, so a central in the same process takes precedence.
setPriority(NICENESS)
const spec = workerData as RehearsalSpec
const base = await buildBaseCluster(spec.topology)
// Worker messages have no target origin.
// eslint-disable-next-line unicorn/require-post-message-target-origin
const post = (message: WorkerMessage): void => parentPort?.postMessage(message)

parentPort?.on('message', ({ seed }: SeedMessage) => {
  // An error must terminate the thread, so that its parent reports the seed.
  void rehearse(base, spec, seed).then(
    outcome => post({ outcome }),
    (error: unknown) => {
      process.nextTick(() => {
        throw error
      })
    },
  )
})
post({ ready: true })
