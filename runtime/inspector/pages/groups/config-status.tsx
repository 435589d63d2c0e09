import type { GroupView, RevisionView } from '../../../core/contract/views.ts'
import { countedNodes } from '../../../core/kinds/group/revision-progress.ts'
import { versionText } from '../../../lib/text/version-text.ts'
import { Time } from '../../parts/time.tsx'
import { pathHref, plural } from '../../parts/format-text.ts'

/** Shows the committed, running, and pending or held configuration separately, so that they are not confused. */
export function ConfigStatus({ group }: { readonly group: GroupView }) {
  const { committed, candidate, counts, held } = group
  const { absent = 0 } = counts
  const counted = countedNodes(counts)
  return (
    <div class="truths">
      <section>
        <h2>Committed</h2>
        {committed === null ? <p class="quiet">No revision yet.</p> : <Revision one={committed} />}
      </section>
      <section>
        <h2>Running</h2>
        {counts.programs > 0 && committed !== null && (
          <p>
            Revision {committed.revision} is applied on <strong>{counts.applied}</strong> of{' '}
            {plural(counts.programs, 'node')} with processes.
          </p>
        )}
        <p class={counts.programs > 0 ? 'quiet' : ''}>
          Delivered to <strong>{counts.has}</strong> of {plural(counted, 'node')}.
          {counts.programs === 0 && counted > 0 && ' No process reads this group.'}
        </p>
        {counts.live < counted && (
          <p>
            <a href={`/nodes?find=${encodeURIComponent(`offline ${group.name}`)}`}>
              {plural(counted - counts.live, 'node')}
            </a>{' '}
            offline.
          </p>
        )}
        {absent > 0 && <p class="quiet">{plural(absent, 'node')} absent. Rollouts skip absent nodes.</p>}
      </section>
      <section>
        <h2>Pending or held</h2>
        {candidate !== undefined && <p>Revision {candidate.revision} is rolling out.</p>}
        <HeldPaths held={held} />
        {candidate === undefined && held.length === 0 && <p class="quiet">None.</p>}
      </section>
    </div>
  )
}

function Revision({ one: { revision, at, by, job } }: { readonly one: RevisionView }) {
  return (
    <>
      <p>
        <strong>Revision {revision}</strong> {by !== undefined && <>by {by}</>}
      </p>
      <p class="quiet">
        <Time at={at} /> {job !== undefined && job !== '' && <a href={`/jobs/${job}`}>View job</a>}
      </p>
    </>
  )
}

/** Lists the versions that the group does not run, because they were rolled back or their job is still running. */
export function HeldPaths({ held }: Pick<GroupView, 'held'>) {
  return (
    <>
      {held.map(({ path, pinned, head, job, plus, missingJob }) => (
        <p key={path}>
          Version {head} of <a href={pathHref(path)}>{path}</a>{' '}
          {job !== undefined ? 'is pending' : plus === undefined ? 'was rolled back' : 'does not run in full'}
          {job === undefined && missingJob !== undefined && (
            <>
              : the change of <a href={`/jobs/${missingJob}`}>a job</a> is missing
            </>
          )}
          .{' '}
          {pinned === null ? 'Nodes run without this ConfigSet.' : `Nodes run ${versionText(pinned, plus)}.`}
        </p>
      ))}
    </>
  )
}
