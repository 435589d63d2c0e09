import { availableParallelism } from 'node:os'
import { parseManifests } from '../../../runtime/core/manifest/parse-manifests.ts'
import { offlineTopology } from '../../../runtime/core/rehearsals/offline-topology.ts'
import type { RehearsalOutcome } from '../../../runtime/core/rehearsals/rehearsal-outcome.ts'
import { REHEARSAL_HORIZON_MS, type RehearsalSpec } from '../../../runtime/core/rehearsals/rehearsal-spec.ts'
import type { RehearsalReport } from '../../../runtime/core/rehearsals/rehearsal-report.ts'
import { reportOf, takenAsGiven } from '../../../runtime/core/rehearsals/report-of.ts'
import {
  processNotes,
  refuseStrayStrikes,
  refuseWithoutProcesses,
} from '../../../runtime/core/rehearsals/strike.ts'
import { Tally } from '../../../runtime/core/rehearsals/tally.ts'
import { readManifests } from '../../../runtime/cli/manifest-files.ts'
import { programVersion } from '../../../runtime/cli/program-version.ts'
import type { RehearseWish } from './rehearse-flags.ts'
import { createWorkerRehearser } from './worker-rehearser.ts'
import { KINDS } from '../../../runtime/kinds.ts'

export interface OfflinePlay {
  /** Ends it early: the report is then of the seeds that were played so far. */
  readonly signal: AbortSignal
  onOutcome(outcome: RehearsalOutcome, tally: Tally): void
}

/** Plays the manifests on a cluster made up from them, in threads of this machine; no central is asked. */
export async function rehearseOffline(
  files: readonly string[],
  wish: RehearseWish & { readonly nodes: number },
  { signal, onOutcome }: OfflinePlay,
): Promise<RehearsalReport> {
  const documents = parseManifests(await readManifests(files), KINDS)
  const { nodes, processes, policy, faults, strikes, rejectShare, slowP99Ms, seeds } = wish
  const made = offlineTopology(documents, { nodes, processes, ...(policy === undefined ? {} : { policy }) })
  const spec: RehearsalSpec = {
    ...made,
    faults,
    strikes,
    rejectShare,
    slowP99Ms,
    horizonMs: REHEARSAL_HORIZON_MS,
  }
  refuseStrayStrikes(strikes, spec.topology)
  refuseWithoutProcesses(spec)
  const tally = new Tally()
  await createWorkerRehearser(wish.jobs ?? availableParallelism()).play(spec, seeds, {
    signal,
    onOutcome(outcome) {
      tally.add(outcome)
      onOutcome(outcome, tally)
    },
  })
  const areLabelled = made.topology.nodes.some(({ labels }) => labels !== undefined)
  const notes = [
    ...(areLabelled ? ['some generated nodes have the labels that the policies select'] : []),
    ...takenAsGiven(spec),
    ...processNotes(spec),
  ]
  return reportOf(tally, { spec, seeds, version: programVersion(), limits: wish.limits, notes })
}
