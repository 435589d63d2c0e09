import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RehearsalReport } from '../../../runtime/core/rehearsals/rehearsal-report.ts'
import type { RehearsalView } from '../../../runtime/core/contract/rehearsal-views.ts'
import { type Client, jsonBody } from '../../../runtime/cli/client/client.ts'
import { readEventStream } from '../../../runtime/client/event-stream.ts'
import { readManifests } from '../../../runtime/cli/manifest-files.ts'
import type { RehearseOptions } from './rehearse-flags.ts'

export interface CentralOptions {
  readonly timeoutMs: number
  /** Stops the rehearsal early. The report then covers the completed seeds. */
  readonly signal: AbortSignal
  onProgress(view: RehearsalView): void
}

/**
 * Runs a rehearsal on central, against its own cluster's topology, and follows its progress. Cancels the rehearsal if
 * following fails.
 */
export async function rehearseAtCentral(
  client: Client,
  files: readonly string[],
  options: RehearseOptions,
  { timeoutMs, signal, onProgress }: CentralOptions,
): Promise<RehearsalReport> {
  const { seeds, faults, strikes, rejectShare, slowP99Ms, limits } = options
  const [seed = 1] = seeds
  const manifests = await readManifests(files)
  const wanted = { manifests, seeds: seeds.length, seed, faults, strikes, rejectShare, slowP99Ms, limits }
  const started = await client.write<RehearsalView>('POST', '/api/v1/rehearsals', { body: jsonBody(wanted) })
  const path = `/api/v1/rehearsals/${started.id}`
  const timeout = AbortSignal.timeout(timeoutMs)
  try {
    return reportOf(await follow(client, path, AbortSignal.any([timeout, signal]), onProgress))
  } catch (error) {
    // Cancel it, because an abandoned rehearsal would block the next one.
    const cancelling = client.write<RehearsalView>('DELETE', path)
    if (signal.aborted) {
      const { report } = await cancelling
      if (report !== undefined) return report
    }
    await cancelling.catch(() => undefined)
    if (!timeout.aborted) throw error
    throw new KonorError('KONOR_CLI_TIMED_OUT', `rehearsal ${started.id} timed out`, { cause: error })
  }
}

async function follow(
  client: Client,
  path: string,
  signal: AbortSignal,
  onProgress: (view: RehearsalView) => void,
): Promise<RehearsalView> {
  const { body } = await client.stream(`${path}/events`, {}, undefined, signal)
  if (body !== null)
    for await (const { event, data } of readEventStream(body, () => {})) {
      const view = JSON.parse(data) as RehearsalView
      if (event === 'ended') return view
      onProgress(view)
    }
  throw new KonorError('KONOR_CLI_UNREACHABLE', 'central closed the stream before the rehearsal finished')
}

function reportOf({ report, error, state, runs, wanted }: RehearsalView): RehearsalReport {
  if (report !== undefined && state === 'done') return report
  const what = error?.message ?? `it was ${state} after ${runs} of ${wanted} runs`
  throw new KonorError('KONOR_REHEARSAL_WORKER', `the rehearsal did not finish: ${what}`)
}
