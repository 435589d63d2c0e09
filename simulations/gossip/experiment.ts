import { createCluster, type Protocol } from './cluster.ts'
import { detectOnce, type DetectionRun, ours, PEER } from './detection-table.ts'
import { MODES, runStalls, type StallPoint, type StallRun } from './lifeguard-table.ts'

/** A serializable description of one run, for a worker thread. */
export type Experiment = {
  /** One of our presets, `memberlist`, or the `swim` and `lifeguard` variants from the Lifeguard paper. */
  readonly protocol: string
  readonly seed: string
} & (
  | { readonly kind: 'detection'; readonly members: number }
  | { readonly kind: 'stalls'; readonly point: StallPoint }
  | { readonly kind: 'lossy'; readonly members: number; readonly hours: number; readonly loss: number }
)

export type ExperimentResult = DetectionRun | StallRun | LossyRun

const PROTOCOLS: readonly Protocol[] = [PEER, ...MODES, ours('safe'), ours('fast'), ours('wan')]

/** Runs an experiment. The result is deterministic. */
export function runExperiment(experiment: Experiment): ExperimentResult {
  const protocol = PROTOCOLS.find(({ name }) => name === experiment.protocol)
  if (protocol === undefined) throw new RangeError(`Unknown protocol ${experiment.protocol}`)
  const { seed } = experiment
  switch (experiment.kind) {
    case 'detection':
      return detectOnce(protocol, experiment.members, seed)
    case 'stalls':
      return runStalls(protocol, experiment.point, seed)
    case 'lossy':
      return runLossy(protocol, experiment.members, experiment.hours, experiment.loss, seed)
  }
}

export interface LossyRun {
  readonly nodeHours: number
  /** Number of times that any member declared a live member dead. */
  readonly falseDeaths: number
  /** Number of times that a member marked another as suspect, from its own probe or from gossip. */
  readonly suspicions: number
}

const HOUR_MS = 3_600_000

/** Runs a cluster without failures for hours under datagram loss. */
export function runLossy(
  protocol: Protocol,
  members: number,
  hours: number,
  loss: number,
  seed: string,
): LossyRun {
  let falseDeaths = 0
  let suspicions = 0
  const cluster = createCluster(protocol, {
    members,
    seed,
    network: { loss },
    onViewChange: (_, viewChange) => {
      if (viewChange === 'dead') falseDeaths++
      if (viewChange === 'suspect') suspicions++
    },
  })
  cluster.runUntil(hours * HOUR_MS)
  return { nodeHours: members * hours, falseDeaths, suspicions }
}
