import type {
  TimelineCheck,
  TimelineDecision,
  RolloutTimelineView,
} from '../../../core/contract/timeline-views.ts'
import { Shape, type Tone } from '../../parts/status.tsx'
import { clockTime, plural, formatSpan } from '../../parts/format-text.ts'

/** Number of recent events shown without expanding the list. */
const SHOWN_MAX = 8

/** One event in the list. It is also a mark in the picture. */
export interface Line {
  readonly at: string
  readonly tone: Tone
  /** A user, or `The policy`. */
  readonly who: string
  readonly isPerson: boolean
  readonly did: string
  readonly detail?: string | undefined
}

const DECISION_TEXTS: Readonly<Record<string, readonly [did: string, tone: Tone]>> = {
  start: ['started the rollout', 'busy'],
  promote: ['promoted the rollout', 'waits'],
  pause: ['paused the rollout', 'waits'],
  resume: ['resumed the rollout', 'waits'],
  freeze: ['froze the cluster', 'waits'],
  thaw: ['thawed the cluster', 'waits'],
  commit: ['committed the revision', 'good'],
  abort: ['aborted the rollout', 'bad'],
  cancel: ['requested cancellation of the job', 'bad'],
  rollback: ['rolled back the revision', 'bad'],
  'roll-back': ['rolled back the revision', 'bad'],
}

export function decisionLine({ at, action, by, detail }: TimelineDecision): Line {
  const isPerson = by !== undefined && !by.startsWith('policy/')
  const who = isPerson ? by.replace(/^(key|person)\//, '') : by === undefined ? 'Central' : 'The policy'
  // A rollout's records do not always name the user who started it. Its job does.
  if (action === 'start' && by === undefined)
    return { at, tone: 'busy', who: 'The rollout', isPerson, did: 'started', detail }
  if (action === 'offer')
    return { at, tone: 'busy', who, isPerson, did: `released the revision to ${detail}` }
  const [did, tone] = DECISION_TEXTS[action] ?? [`requested ${action}`, 'quiet']
  return { at, tone, who, isPerson, did, detail: isPerson && detail !== undefined ? `“${detail}”` : detail }
}

const VERDICTS: Readonly<Record<string, readonly [did: string, tone: Tone]>> = {
  passed: ['passed', 'good'],
  unjudged: ['had nothing to judge', 'quiet'],
  failed: ['failed', 'bad'],
  unknown: ['had no data', 'warn'],
}

export function checkLine({ at, verdict, findings, isUnjudged }: TimelineCheck): Line {
  const [did, tone] = VERDICTS[isUnjudged ? 'unjudged' : verdict] ?? ['were inconclusive', 'warn']
  return { at, tone, who: 'The checks', isPerson: false, did, detail: findings.join('; ') || undefined }
}

function linesOf({ decisions, checks, phases, endedAt }: RolloutTimelineView): readonly Line[] {
  const waits = phases.flatMap(({ at, waitsFor }, index): Line[] => {
    if (waitsFor === undefined) return []
    const end = phases[index + 1]?.at ?? endedAt
    const [does, done] =
      waitsFor === 'bake'
        ? ['is baking the wave', 'baked the wave']
        : ['is waiting for a user', 'waited for a user']
    const did = end === undefined ? does : `${done} (${durationText(Date.parse(end) - Date.parse(at))})`
    return [{ at, tone: waitsFor === 'person' ? 'waits' : 'quiet', who: 'The policy', isPerson: false, did }]
  })
  // Of consecutive checks with the same verdict, show only the newest.
  const changed = checks.map(checkLine).filter(({ did }, index, all) => all[index + 1]?.did !== did)
  return [...changed, ...decisions.map(decisionLine), ...waits].sort(
    (a, b) => Date.parse(a.at) - Date.parse(b.at),
  )
}

export function durationText(ms: number): string {
  return ms < 1_000 ? '<1s' : formatSpan(ms)
}

/** Lists the decisions and check results. This is the text form of the picture. */
export function TimelineEvents({ timeline }: { readonly timeline: RolloutTimelineView }) {
  const lines = linesOf(timeline)
  const earlier = lines.length > SHOWN_MAX + 2 ? lines.slice(0, -SHOWN_MAX) : []
  return (
    <div class="story">
      <h3>Events</h3>
      {timeline.leftOut !== undefined && (
        <p class="quiet">The oldest {timeline.leftOut} events are omitted.</p>
      )}
      {earlier.length > 0 && (
        <details>
          <summary>{plural(earlier.length, 'earlier event')}</summary>
          <Lines lines={earlier} />
        </details>
      )}
      <Lines lines={lines.slice(earlier.length)} />
    </div>
  )
}

function Lines({ lines }: { readonly lines: readonly Line[] }) {
  return (
    <ol>
      {lines.map(({ at, tone, who, isPerson, did, detail }) => (
        <li>
          <time dateTime={at}>{clockTime(at)}</time>
          <Shape tone={tone} />
          <span>
            {isPerson ? <strong>{who}</strong> : who} {did}
            {detail !== undefined && <span class="quiet">: {detail}</span>}
          </span>
        </li>
      ))}
    </ol>
  )
}
