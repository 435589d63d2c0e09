import { hasEnded } from '../../core/contract/job-end.ts'
import { isExplainedByGroups, relevanceRank, stagesOf } from '../../core/contract/job-stages.ts'
import type { GroupOutcome, JobView } from '../../core/contract/views.ts'
import { waveText } from '../../core/contract/wave-text.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { ageText } from '../../lib/text/age.ts'
import type { CliIo } from '../cli-io.ts'
import { singleLine } from '../client/free-text.ts'
import { jobTitle } from './columns.ts'
import { hintOf, timeOfDay } from './waiting-text.ts'

/** Maximum number of a job's groups that get a line. */
const GROUPS_MAX = 20
/** A log names the nodes that block a step only after this time, because most are merely starting. */
const BLOCKED_MS = 10_000

interface ProgressLine {
  /** Identifies the step. It has no counts or times. */
  readonly step: string
  readonly text: string
  /** Set while the step waits for nodes. It is the text without their names and without advice. */
  readonly brief?: string | undefined
}

/** Shows where jobs are. A terminal updates the lines in place, and a log gets one line for each step. */
export class JobProgress {
  readonly #io: Pick<CliIo, 'note' | 'frame' | 'watched'>
  #printed: ReadonlySet<string> = new Set()
  #blockedSinceMs: ReadonlyMap<string, number> = new Map()

  constructor(io: Pick<CliIo, 'note' | 'frame' | 'watched'>) {
    this.#io = io
  }

  show(jobs: readonly JobView[], nowMs = nodeClock.wallMs()): void {
    const lines = linesOfJobs(jobs, nowMs)
    if (this.#io.watched) return this.#io.frame(lines.map(({ text }) => text))
    this.#blockedSinceMs = new Map(
      lines.filter(one => one.brief).map(({ step }) => [step, this.#blockedSinceMs.get(step) ?? nowMs]),
    )
    const printed = new Set<string>()
    for (const { step, text, brief = text } of lines) {
      const blocked = `${step} blocked`
      const isStuck = nowMs - (this.#blockedSinceMs.get(step) ?? nowMs) >= BLOCKED_MS
      const key = isStuck || this.#printed.has(blocked) ? blocked : step
      if (!this.#printed.has(key)) this.#io.note(isStuck ? text : brief)
      printed.add(key)
    }
    this.#printed = printed
  }

  /** Leaves the last state on a terminal. Notes count nodes, so they appear only here. */
  finish(jobs: readonly JobView[]): void {
    if (this.#io.watched) for (const { text } of linesOfJobs(jobs, nodeClock.wallMs())) this.#io.note(text)
    for (const { note } of jobs) if (note !== undefined) this.#io.note(`note: ${singleLine(note)}`)
  }
}

function linesOfJobs(jobs: readonly JobView[], nowMs: number): readonly ProgressLine[] {
  return jobs.flatMap(job => {
    const title = `job/${job.id}  ${singleLine(jobTitle(job))}`
    const indent = jobs.length > 1 ? `  …${job.id.slice(-6)}  ` : '  '
    const status = [statusText(job), hintOf(job)].filter(text => text !== '')
    return [
      { step: job.id, text: title },
      ...[...groupLines(job, nowMs), ...status.map(text => ({ step: text, text }))].map(
        (line: ProgressLine) => ({
          step: `${job.id} ${line.step}`,
          text: indent + line.text,
          brief: line.brief && indent + line.brief,
        }),
      ),
    ]
  })
}

function statusText(job: JobView): string {
  const reason = isExplainedByGroups(job) ? undefined : job.reason
  if (reason !== undefined) return `job ${job.state}: ${singleLine(reason)}`
  return hasEnded(job.state) && job.state !== 'succeeded' ? `job ${job.state}` : ''
}

/** Returns one line for each group, in rollout order. Of too many groups, it omits those that went well first. */
export function groupLines(job: JobView, nowMs = nodeClock.wallMs()): readonly ProgressLine[] {
  const all = stagesOf(job).flat()
  const shown = new Set(all.toSorted((a, b) => relevanceRank(a) - relevanceRank(b)).slice(0, GROUPS_MAX))
  const width = Math.max(0, ...[...shown].map(({ group }) => group.length))
  const textOf = (one: GroupOutcome): string =>
    singleLine(`${one.group.padEnd(width)}  ${groupText(one, nowMs)}`)
  const lines = all
    .filter(one => shown.has(one))
    .map(one => ({
      step: stepOf(one),
      text: textOf(one),
      brief: one.progress?.waitsForNodes
        ? textOf({ ...one, progress: { ...one.progress, waitsFor: 'waiting for nodes' } })
        : undefined,
    }))
  const more = `and ${all.length - shown.size} more: konor describe job ${job.id}`
  return all.length > shown.size ? [...lines, { step: more, text: more }] : lines
}

function stepOf({ group, outcome, progress, evidence }: GroupOutcome): string {
  const { phase = outcome, wave, step, nodes, waitsFor } = progress ?? {}
  // A warning about requests can change what the step waits for.
  const hasWarning = evidence?.basis === 'warning'
  // Only the text of a rollout has counts.
  return [group, phase, wave?.index, nodes === undefined ? waitsFor : step, progress && hasWarning].join(' ')
}

function groupText({ outcome, reason, progress }: GroupOutcome, nowMs: number): string {
  if (progress === undefined)
    return reason === undefined || reason === outcome ? outcome : `${outcome}: ${reason}`
  const { phase, wave, nodes, waitsFor, soakEndsAt, earliestEndAt } = progress
  const isPhaseImplied = wave
    ? phase === 'rolling'
    : waitsFor && ['soaking', 'awaiting-upstream'].includes(phase)
  const position = [
    !isPhaseImplied && phase,
    wave && waveText(wave),
    nodes && `on ${nodes.delivered} of ${nodes.total} ${nodes.total === 1 ? 'node' : 'nodes'}`,
  ]
  const end = futureTime(earliestEndAt, nowMs)
  const soakEnd = futureTime(soakEndsAt, nowMs)
  const status = [position.filter(Boolean).join(', '), waitsFor].filter(Boolean).join(': ')
  return `${status}${soakEnd ? `, until ${soakEnd}` : ''}${end ? `; earliest finish ${end}` : ''}`
}

/** Formats `14:05:00 UTC (in 35m)`. A time that has come is undefined, because it is no forecast. */
export function futureTime(at: string | undefined, nowMs = nodeClock.wallMs()): string | undefined {
  if (at === undefined || Date.parse(at) <= nowMs) return undefined
  const distance = ageText(at, nowMs)
  return distance.startsWith('in ') ? `${timeOfDay(at)} (${distance})` : timeOfDay(at)
}
