import { allRecordsEverWritten, type Evidence, type ReadRecord } from '../checkers/evidence.ts'
import type { Reaction } from '../cluster/simulated-process.ts'
import type { TraceLine } from '../world/trace-log.ts'
import { journalLines } from './journal-lines.ts'

/** Trace verbs for reactions other than accepting a value. */
const REACTION_VERBS: Readonly<Partial<Record<Reaction['behaviour'], string>>> = {
  reject: 'rejected',
  hang: 'hung on',
  crash: 'crashed on',
  'crash-loop': 'crashed on',
  'crash-later': 'crashed on',
  'crash-slowly': 'crashed on',
  'fail-probe': 'failed its probe on',
}

/** The inputs of a run's trace. */
export type TraceSources = Pick<
  Evidence,
  'records' | 'restores' | 'topology' | 'observations' | 'reactions'
> & {
  /** Omits records up to this sequence number, which the reader already knows. Jobs then retain their IDs. */
  readonly afterSeq?: number
}

/**
 * Builds a run's trace from the world's log, the journal and the processes' reactions, ordered by true time. Jobs are
 * numbered in order of acceptance.
 */
export function runTrace(world: readonly TraceLine[], sources: TraceSources): readonly TraceLine[] {
  const lines = [...processLines(sources), ...journalLines(sources), ...world].toSorted(
    (a, b) => a.atMs - b.atMs,
  )
  if (sources.afterSeq !== undefined) return lines
  const rename = nameJobs(allRecordsEverWritten(sources))
  return lines.map(line => ({ ...line, who: rename(line.who), what: rename(line.what) }))
}

function processLines({
  reactions,
  observations,
}: Pick<TraceSources, 'reactions' | 'observations'>): TraceLine[] {
  const stale = observations
    .filter(({ snapshot }) => snapshot.stale)
    .map(({ atMs, node, process, snapshot: { revision, group } }) => {
      return {
        atMs,
        who: `${node}/${process}`,
        what: `read revision ${revision} of ${group}, which may be stale`,
      }
    })
  const reactionLines = reactions.flatMap(reaction => {
    const { atMs, node, process, group, revision, behaviour, phase } = reaction
    const verb = REACTION_VERBS[behaviour]
    if (verb === undefined || phase !== 'change') return []
    return [{ atMs, who: `${node}/${process}`, what: `${verb} revision ${revision} of ${group}` }]
  })
  return [...stale, ...reactionLines]
}

const JOB_ID = /(?:job[ /])?\b([0-9a-hjkmnp-tv-z]{26})\b/g

/** Returns a function that replaces job IDs with `job 1`, `job 2`, … in order of acceptance. */
function nameJobs(records: Pick<ReadRecord, 'outputs'>[] | readonly ReadRecord[]): (text: string) => string {
  const names = new Map<string, string>()
  for (const { outputs } of records)
    for (const { type, data } of outputs)
      if (type === 'job.accepted') names.set(String(data['job']), `job ${names.size + 1}`)
  return text => text.replaceAll(JOB_ID, (whole, id: string) => names.get(id) ?? whole)
}
