import { availableParallelism } from 'node:os'
import { parseManifests } from '../../../runtime/core/manifest/parse-manifests.ts'
import { offlineTopology } from '../../../runtime/core/rehearsals/offline-topology.ts'
import type { RehearsalOutcome } from '../../../runtime/core/rehearsals/rehearsal-outcome.ts'
import { REHEARSAL_HORIZON_MS, type RehearsalSpec } from '../../../runtime/core/rehearsals/rehearsal-spec.ts'
import type { RehearsalReport } from '../../../runtime/core/rehearsals/rehearsal-report.ts'
import { buildRehearsalReport, assumptionNotes } from '../../../runtime/core/rehearsals/build-report.ts'
import {
  processNotes,
  refuseUntargetedFaults,
  refuseWithoutProcesses,
} from '../../../runtime/core/rehearsals/injected-faults.ts'
import { Tally } from '../../../runtime/core/rehearsals/tally.ts'
import { readManifests } from '../../../runtime/cli/manifest-files.ts'
import { programVersion } from '../../../runtime/cli/program-version.ts'
import type { RehearseOptions } from './rehearse-flags.ts'
import { createWorkerRehearser } from './worker-rehearser.ts'
import { KINDS } from '../../../runtime/kinds.ts'

export interface OfflineRunOptions {
  /** Stops the rehearsal early. The report then covers the completed seeds. */
  readonly signal: AbortSignal
  onOutcome(outcome: RehearsalOutcome, tally: Tally): void
}

/** Rehearses the manifests in local threads, on a cluster generated from them, without a central. */
export async function rehearseOffline(
  files: readonly string[],
  options: RehearseOptions & { readonly nodes: number },
  { signal, onOutcome }: OfflineRunOptions,
): Promise<RehearsalReport> {
  const documents = parseManifests(await readManifests(files), KINDS)
  const { nodes, processes, policy, faults, strikes, rejectShare, slowP99Ms, seeds } = options
  const made = offlineTopology(documents, { nodes, processes, ...(policy === undefined ? {} : { policy }) })
  const spec: RehearsalSpec = {
    ...made,
    faults,
    strikes,
    rejectShare,
    slowP99Ms,
    horizonMs: REHEARSAL_HORIZON_MS,
  }
  refuseUntargetedFaults(strikes, spec.topology)
  refuseWithoutProcesses(spec)
  const tally = new Tally()
  await createWorkerRehearser(options.jobs ?? availableParallelism()).run(spec, seeds, {
    signal,
    onOutcome(outcome) {
      tally.add(outcome)
      onOutcome(outcome, tally)
    },
  })
  const areLabelled = made.topology.nodes.some(({ labels }) => labels !== undefined)
  const notes = [
    ...(areLabelled ? ['some generated nodes have the labels that the policies select'] : []),
    ...assumptionNotes(spec),
    ...processNotes(spec),
  ]
  return buildRehearsalReport(tally, {
    spec,
    seeds,
    version: programVersion(),
    limits: options.limits,
    notes,
  })
}
