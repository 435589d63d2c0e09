import type { CourseCheck, CourseDecision, CourseView } from '../../../control/course-views.ts'
import { Shape, type Tone } from '../../parts/status.tsx'
import { clockTime, plural, span } from '../../parts/words.ts'

/** Lines that are shown unasked: the newest. */
const SHOWN_MAX = 8

/** One line of the story, which is a mark in the picture too. */
export interface Line {
  readonly at: string
  readonly tone: Tone
  /** A person, or `The policy`. */
  readonly who: string
  readonly isPerson: boolean
  readonly did: string
  readonly detail?: string | undefined
}

const DEEDS: Readonly<Record<string, readonly [did: string, tone: Tone]>> = {
  start: ['began it', 'busy'],
  promote: ['let it go on', 'waits'],
  pause: ['paused it', 'waits'],
  resume: ['resumed it', 'waits'],
  freeze: ['froze the cluster', 'waits'],
  thaw: ['thawed the cluster', 'waits'],
  commit: ['committed it', 'good'],
  abort: ['aborted it', 'bad'],
  cancel: ['asked to cancel its job', 'bad'],
  rollback: ['undid it', 'bad'],
  'roll-back': ['took it back', 'bad'],
}

export function decisionLine({ at, action, by, detail }: CourseDecision): Line {
  const isPerson = by !== undefined && !by.startsWith('policy/')
  const who = isPerson ? by.replace(/^(key|person)\//, '') : by === undefined ? 'Central' : 'The policy'
  // The records of a rollout do not always name the person behind it; its job does.
  if (action === 'start' && by === undefined)
    return { at, tone: 'busy', who: 'It', isPerson, did: 'began', detail }
  if (action === 'offer') return { at, tone: 'busy', who, isPerson, did: `offered it to ${detail}` }
  const [did, tone] = DEEDS[action] ?? [`asked for ${action}`, 'quiet']
  return { at, tone, who, isPerson, did, detail: isPerson && detail !== undefined ? `“${detail}”` : detail }
}

const VERDICTS: Readonly<Record<string, readonly [did: string, tone: Tone]>> = {
  passed: ['passed', 'good'],
  failed: ['failed', 'bad'],
  unknown: ['had nothing to judge', 'warn'],
}

export function checkLine({ at, verdict, findings }: CourseCheck): Line {
  const [did, tone] = VERDICTS[verdict] ?? ['could not tell', 'warn']
  return { at, tone, who: 'The checks', isPerson: false, did, detail: findings.join('; ') || undefined }
}

function linesOf({ decisions, checks, phases, endedAt }: CourseView): readonly Line[] {
  const waits = phases.flatMap(({ at, waitsFor }, index): Line[] => {
    if (waitsFor === undefined) return []
    const end = phases[index + 1]?.at ?? endedAt
    const [does, done] =
      waitsFor === 'bake' ? ['lets it bake', 'let it bake'] : ['waits for a person', 'waited for a person']
    const did = end === undefined ? does : `${done}, ${lasting(Date.parse(end) - Date.parse(at))}`
    return [{ at, tone: waitsFor === 'person' ? 'waits' : 'quiet', who: 'The policy', isPerson: false, did }]
  })
  // Of checks that come to the same, one after the other, the newest is told.
  const changed = checks.filter(({ verdict }, index) => checks[index + 1]?.verdict !== verdict)
  return [...changed.map(checkLine), ...decisions.map(decisionLine), ...waits].sort(
    (a, b) => Date.parse(a.at) - Date.parse(b.at),
  )
}

export function lasting(ms: number): string {
  return ms < 1_000 ? 'under 1 s' : span(ms)
}

/** Who decided what, and what the checks found: the picture in words. */
export function CourseStory({ course }: { readonly course: CourseView }) {
  const lines = linesOf(course)
  const earlier = lines.length > SHOWN_MAX + 2 ? lines.slice(0, -SHOWN_MAX) : []
  return (
    <div class="story">
      <h3>Who decided what</h3>
      {course.leftOut !== undefined && <p class="quiet">The oldest {course.leftOut} entries are left out.</p>}
      {earlier.length > 0 && (
        <details>
          <summary>{plural(earlier.length, 'earlier step')}</summary>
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
