import {
  array,
  flag,
  type Infer,
  integer,
  mapOf,
  narrow,
  object,
  oneOf,
  text,
  time,
} from '../manifest/json-schema.ts'
import { NODE_ROLLOUT_STATUSES, type NodeRolloutStatus } from './node-status.ts'

/** The rollout timeline of one revision, and the status of its nodes. Times come from journal records. */

const status = {
  ...oneOf(...NODE_ROLLOUT_STATUSES),
  description:
    '`has it` means delivered: the agent serves the revision. `applied` means that a process acknowledged it',
}

export type NodeStatusCounts = Readonly<Partial<Record<NodeRolloutStatus, number>>>
const statusCounts = narrow<NodeStatusCounts>(mapOf(integer))

const step = object({ at: time, is: status }, { reason: text() })
/** A node's status from a point in time. Transitions between two of its reports are unknown. */
export interface NodeTimelineStep extends Infer<typeof step> {}

const nodeSteps = object({ node: text(), steps: array(step) })
export interface NodeTimeline extends Infer<typeof nodeSteps> {}

const wave = object(
  {
    /** `10%`, `3 nodes`, `zone=eu-1`, `all` or `the rest`. */
    target: text(),
    nodes: { ...integer, description: 'the number of nodes that this wave adds' },
    /** Node counts by status over time. A long series is sampled, but always includes the last point. */
    counts: array(object({ at: time, nodes: statusCounts })),
    ways: {
      ...array(nodeSteps),
      description:
        'the timeline of each node in a small wave, or of a sample in a large wave, problem nodes first',
    },
    /** The number of nodes that had a problem at any time. */
    troubled: integer,
  },
  { offeredAt: { ...time, description: 'omitted until the wave starts' } },
)
export interface TimelineWave extends Infer<typeof wave> {}

/** `seq` is the record's sequence number, for `?at=`. */
const recorded = { at: time, seq: integer }

const phase = object(
  { ...recorded, state: text() },
  {
    /** `person`: the rollout waits for a user. `bake`: it waits for the bake time. */
    waitsFor: oneOf('person', 'bake'),
    /** The scheduled end of the bake. */
    until: time,
  },
)
/** A policy state, which lasts until the next phase starts. */
export interface TimelinePhase extends Infer<typeof phase> {}

const check = object(
  { ...recorded, verdict: text(), findings: array(text()) },
  {
    isUnjudged: flag(
      'true if the verdict is `passed` only because there was no health check, or too few requests to judge',
    ),
  },
)
export interface TimelineCheck extends Infer<typeof check> {}

const requestCount = object({ total: integer, failed: integer }, { refused: integer })
const requestSample = object(
  {
    ...recorded,
    wave: integer,
    changed: { ...requestCount, description: 'the requests of the nodes that the wave added' },
    unchanged: { ...requestCount, description: 'the requests of the nodes without the change' },
  },
  {
    medianMs: {
      ...object({}, { changed: integer, unchanged: integer }),
      description: 'the median duration of the successes on each side, if its processes report durations',
    },
  },
)
/** The requests of five seconds that end at `at`. In a long rollout, a sample covers more time. */
export interface TimelineRequests extends Infer<typeof requestSample> {}

const decision = object(
  {
    ...recorded,
    /** `start`, `offer`, `commit`, `roll-back`, or a user's action such as `promote`, `pause`, `abort` or `freeze`. */
    action: text(),
  },
  {
    /** Omitted if the journal names none. */
    by: text('a caller, or `policy/NAME`'),
    /** The reason, the user's message, or the target of a wave. */
    detail: text(),
  },
)
export interface TimelineDecision extends Infer<typeof decision> {}

export const rolloutTimelineSchema = object(
  {
    group: text(),
    revision: integer,
    waves: array(wave),
    phases: array(phase),
    checks: array(check),
    decisions: array(decision),
  },
  {
    unknown: text('why the timeline is missing or incomplete'),
    refusals: text(
      'describes refusals that did not stop the change. Omitted if the caller may not read reasons',
    ),
    slowness: text('describes slow answers that did not stop the change. Omitted like `refusals`'),
    stoppedWork: text('describes stopped work that did not stop the change. Omitted like `refusals`'),
    requests: {
      ...array(requestSample),
      description:
        'samples of the counted requests, oldest first. Omitted if the caller may not read reasons',
    },
    isPartial: flag('true if central is still reading the journal. Repeat the request for the rest'),
    /** The time up to which the timeline is known. */
    upTo: time,
    /** When the policy finished or the revision was rolled back. */
    endedAt: time,
    /** The revision was rolled back, so its nodes moved on to the next revision. */
    isUndone: flag(),
    isHarmed: flag('true if the change harmed the nodes that applied it. Omitted for a past position'),
    /** The number of omitted older phases, checks and decisions. */
    leftOut: integer,
    /** The timeline of the requested node, if the rollout reached it. */
    way: nodeSteps,
  },
)
export interface RolloutTimelineView extends Infer<typeof rolloutTimelineSchema> {}

export interface TimelineQuery {
  readonly node?: string | undefined
  readonly atSeq?: number | undefined
}

export interface NodeMapQuery {
  /** If omitted, shows all nodes, each with its worst status across groups. */
  readonly group?: string | undefined
  /** A label, `group`, `version` (of the agent), `revision` (served in one group) or `nothing`. */
  readonly by?: string | undefined
}

const part = object(
  {
    title: text(),
    /** Most urgent first. */
    statuses: array(object({ is: status, nodes: array(text()) })),
  },
  {
    /** The nodes that have applied a candidate which harms them. */
    harmed: array(text()),
  },
)
export interface NodeMapPart extends Infer<typeof part> {}

export const nodeMapSchema = object(
  {
    by: text(),
    /** The valid values of `by`. */
    choices: array(text()),
    /** All nodes, each counted once. */
    counts: statusCounts,
    parts: array(part),
  },
  {
    /** For one group, the revision that the statuses refer to. */
    revision: integer,
    /** The number of least urgent node names that were omitted for space. */
    leftOut: integer,
  },
)
export interface NodeMapView extends Infer<typeof nodeMapSchema> {}
