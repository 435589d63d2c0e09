import { createHash } from 'node:crypto'
import { simulateCatchingErrors } from '../commands/simulate/catch-uncaught.ts'
import { optionsOfSeed } from '../run/simulation-options.ts'

export interface Outcome {
  readonly failure?: string
  /** Hash of what processes and callers can observe: snapshots, responses, events and API views, with their times. */
  readonly seenHash?: string
  /** Hash of the trace, all journal records and `seenHash`. */
  readonly runHash?: string
}

export async function runSeed(seed: number): Promise<Outcome> {
  const { violations, commits, traceHash, observed, evidence, jobs } = await simulateCatchingErrors(
    optionsOfSeed(seed, {}),
  )
  const { records, observations } = observed()
  const seen = createHash('sha256').update(
    JSON.stringify([observations, jobs, evidence?.answers, evidence?.views]),
  )
  // The trace hash only samples long messages.
  const run = createHash('sha256').update(traceHash)
  for (const { record, outputs, atMs } of records) {
    if (outputs.length > 0) seen.update(`${atMs}`).update(record.outputs)
    run.update(record.payload)
  }
  const seenHash = seen.digest('hex')
  const hashes = { seenHash, runHash: run.update(seenHash).digest('hex') }
  const [first] = violations
  if (first !== undefined) return { ...hashes, failure: `${first.promise}. ${first.what}` }
  return commits === 0 ? { ...hashes, failure: 'no revision was committed' } : hashes
}
