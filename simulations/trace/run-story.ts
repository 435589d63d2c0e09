import { everWritten, type Evidence, type ReadRecord } from '../checkers/evidence.ts'
import type { Reaction, Sighting } from '../cluster/simulated-process.ts'
import type { StoryLine } from '../world/story.ts'
import { journalLines } from './journal-lines.ts'

/** What is told of a process that did not simply take a value. */
const BEHAVED: Readonly<Partial<Record<Reaction['behaviour'], string>>> = {
  reject: 'rejected',
  hang: 'hung on',
  crash: 'crashed on',
  'crash-loop': 'crashed on',
  'crash-later': 'crashed on',
  'crash-slowly': 'crashed on',
  'fail-probe': 'failed its probe on',
}

/** What a story is made of. */
export type StorySources = Pick<Evidence, 'records' | 'restores' | 'topology' | 'sightings'> & {
  readonly reactions: readonly Reaction[]
  /** What lies before is known to the reader of the story; its jobs keep their ids. */
  readonly afterSeq?: number
}

/**
 * The story of a run: what the world wrote down while it went on, what the journal knows, and how processes behaved, in
 * the order of true time. Jobs are numbered as they were accepted.
 */
export function runStory(world: readonly StoryLine[], sources: StorySources): readonly StoryLine[] {
  const lines = [...processLines(sources), ...journalLines(sources), ...world].toSorted(
    (a, b) => a.atMs - b.atMs,
  )
  if (sources.afterSeq !== undefined) return lines
  const rename = nameJobs(everWritten(sources))
  return lines.map(line => ({ ...line, who: rename(line.who), what: rename(line.what) }))
}

function processLines({ reactions, sightings }: Pick<StorySources, 'reactions' | 'sightings'>): StoryLine[] {
  const stale = sightings
    .filter(({ snapshot }) => snapshot.stale)
    .map(({ atMs, node, process, snapshot: { revision, group } }) => {
      return {
        atMs,
        who: `${node}/${process}`,
        what: `read revision ${revision} of ${group}, which may be stale`,
      }
    })
  const behaved = reactions.flatMap(reaction => {
    const { atMs, node, process, group, behaviour } = reaction
    const verb = BEHAVED[behaviour]
    if (verb === undefined) return []
    const revision = revisionOf(reaction, sightings)
    return [{ atMs, who: `${node}/${process}`, what: `${verb} revision ${revision ?? '?'} of ${group}` }]
  })
  return [...stale, ...behaved]
}

function revisionOf(
  { node, process, group, activation }: Reaction,
  sightings: readonly Sighting[],
): number | undefined {
  return sightings.find(
    ({ snapshot, ...one }) =>
      one.node === node &&
      one.process === process &&
      snapshot.group === group &&
      snapshot.activation === activation,
  )?.snapshot.revision
}

const JOB_ID = /(?:job[ /])?\b([0-9a-hjkmnp-tv-z]{26})\b/g

/** Gives jobs their names in texts: `job 1`, `job 2` …, in the order in which they were accepted. */
function nameJobs(records: Pick<ReadRecord, 'outputs'>[] | readonly ReadRecord[]): (text: string) => string {
  const names = new Map<string, string>()
  for (const { outputs } of records)
    for (const { type, data } of outputs)
      if (type === 'job.accepted') names.set(String(data['job']), `job ${names.size + 1}`)
  return text => text.replaceAll(JOB_ID, (whole, id: string) => names.get(id) ?? whole)
}
