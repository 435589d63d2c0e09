import { visibleText } from '../../lib/text/printable-text.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { JobView } from '../../core/contract/views.ts'
import { finishWrite, refuseIfSucceeded, isStatusPrinted, printJobStatus, submitJob } from '../follow-job.ts'
import { watchRetry } from '../node-responses.ts'
import { isExplainedByGroups } from '../../core/contract/job-stages.ts'
import { jobColumns, jobTitle } from '../output/columns.ts'
import { groupLines } from '../output/job-progress.ts'
import { printableItem } from '../output/print.ts'
import { jobTimeoutHelp } from '../output/timeout-help.ts'
import { revealOption } from '../reveal-option.ts'
import { previewUndo } from '../preview-undo.ts'
import type { CliCommand } from '../cli-command.ts'
import { jobRoute } from '../client/routes.ts'
import { requestLines } from '../output/job-text.ts'
import type { JobLogView } from '../../core/contract/deployment-views.ts'
import { type Client, retryingClient } from '../client/client.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { chunksOf, readEventStream } from '../../client/event-stream.ts'
import { RemoteError } from '../../client/remote-error.ts'
import type { Session } from '../session.ts'
import { sleep } from '../sleep.ts'

const ID_HELP = 'job ID, or its last 6 characters'
const RECONNECT_MS = 500
/** The stream has no heartbeat, so only a new connection shows whether central still responds. */
const SILENCE_MS_MAX = 300_000

type LogLine = Pick<JobLogView['parts'][number], 'path' | 'step' | 'on'> & { readonly line: string }

export function declareJob(program: CliCommand): void {
  const job = program
    .command('job')
    .summary('show, undo, cancel or retry a job, or read its log')
    .description(
      'Show, undo, cancel or retry a job, or read its log. Every change runs as a job. `konor get jobs` lists the job IDs.',
    )
    .example('konor job show 01J…', "Show a job's state and outcomes")
    .example('konor job undo 01J… --wait', 'Undo a bad change everywhere')
    .next('konor describe job ID.')
  declareShow(job)
  declareUndo(job)
  declareJobLog(job)
  declareCancel(job)
  declareRetry(job)
}

function declareShow(job: CliCommand): void {
  job
    .command('show')
    .summary('show a job')
    .argument('<id>', ID_HELP)
    .example('konor job show 01J… -o yaml', 'Print every field of a job')
    .next('konor describe job ID.')
    .run(async (session, id: string) => {
      const view = await session.client().get<JobView>(jobRoute(id))
      await session.print(printableItem(view, jobColumns, `job/${view.id}`))
      if (view.message !== undefined) session.io.note(`message: ${visibleText(view.message)}`)
      if (view.summary !== undefined && !jobTitle(view).startsWith(view.summary))
        session.io.note(`change: ${visibleText(view.summary)}`)
      for (const line of requestLines(view.request)) session.io.note(line)
      if (view.finishedAt === undefined) for (const { text } of groupLines(view)) session.io.note(text)
      if (
        view.reason !== undefined &&
        !isStatusPrinted(view) &&
        (view.state === 'failed' || (view.finishedAt === undefined && !isExplainedByGroups(view)))
      )
        session.io.note(`reason: ${visibleText(view.reason)}`)
      if (view.supersededBy !== undefined) session.io.note(`superseded by job ${view.supersededBy}`)
      if (view.undoes !== undefined) session.io.note(`undoes job ${view.undoes}`)
      if (view.undoneBy !== undefined) session.io.note(`undone by job ${view.undoneBy}`)
      printJobStatus(session.io, view)
      const help = jobTimeoutHelp(view)
      if (help !== undefined) session.io.note(help)
    })
}

function declareUndo(job: CliCommand): void {
  job
    .command('undo')
    .summary('undo the values of a job at once, everywhere')
    .description(
      'Undo the values of a job, whether it is queued, running, committed or rolled back. Afterwards no node runs them and no ConfigSet declares them. It also restores the selectors and policies that the job changed. The undo does not wait for group order, soak times, windows, waves or a freeze. Later changes of other keys stay. If a later job changed the same key, the command names that job and exits with code 4. Repeating the command changes nothing.',
    )
    .argument('<id>', ID_HELP)
    .option('--wait', 'wait for the undo to finish')
    .option('--dry-run', 'print the effective change in each group without making it')
    .addOption(revealOption())
    .example('konor job undo 01J… --wait --message "checkout times out"', 'Undo a change and record why')
    .example('konor job undo 01J… --dry-run', 'Preview the undo')
    .next('konor get jobs lists the job IDs, newest first.')
    .run(async (session, id: string, options: { readonly wait?: boolean; readonly dryRun?: boolean }) => {
      const route = `${jobRoute(id)}/undo`
      if (options.dryRun === true) return previewUndo(session, id.replace(/^(job\/)?/, 'job/'), route)
      await submitJob(session, route, undefined, options)
    })
}

function declareCancel(job: CliCommand): void {
  job
    .command('cancel')
    .summary('cancel a job')
    .argument('<id>', ID_HELP)
    .option('--abort', 'also stop running rollouts, and roll back uncommitted revisions')
    .option('--wait', 'wait for the job to finish')
    .example('konor job cancel 01J…', 'Cancel a queued job')
    .example('konor job cancel 01J… --abort', 'Cancel a job that is rolling out')
    .next('The ConfigSet keeps the values of a cancelled job. To remove them too, run konor job undo ID.')
    .run(async (session, id: string, options: { readonly abort?: boolean; readonly wait?: boolean }) => {
      const client = session.client()
      const mode = options.abort === true ? 'abort-and-observe' : 'stop-after-current'
      const view = await client.post<JobView>(`${jobRoute(id)}/cancel`, { mode })
      const [warning] = view.warnings ?? []
      if (warning !== undefined) throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', warning)
      const ended = await finishWrite(session, client, view, options, 'any-end')
      refuseIfSucceeded(ended)
    })
}

function declareRetry(job: CliCommand): void {
  job
    .command('retry')
    .summary('deliver the stopped values of a job again')
    .description(
      'Deliver the stopped values of a job again, if they are still declared. Each group keeps its order, soak and policy. The stopped values of other jobs stay out.',
    )
    .argument('<id>', ID_HELP)
    .option('--wait', 'wait for the job to finish')
    .example('konor job retry 01J… --wait', 'Retry a job and wait for it')
    .next('konor job show ID.')
    .run(async (session, id: string, options: { readonly wait?: boolean }) => {
      const client = session.client()
      const route = jobRoute(id)
      const [one, other] = options.wait === true ? (await client.get<JobView>(route)).groups : []
      const awaitNodes =
        one === undefined || other !== undefined ? undefined : await watchRetry(session, client, one.group)
      const view = await client.post<JobView>(`${route}/retry`)
      const ended = await finishWrite(session, client, view, options)
      await awaitNodes?.(ended)
    })
}

function declareJobLog(job: CliCommand): void {
  job
    .command('log')
    .summary("print the engine output of a job's deployments")
    .argument('<id>', ID_HELP)
    .option('-f, --follow', 'stream the output until the job finishes')
    .example('konor job log 01J… --follow', 'Stream the output of the plan and the apply')
    .next('konor describe deployment PATH.')
    .run(async (session, id: string, options: { readonly follow?: boolean }) => {
      const client = session.client()
      const route = jobRoute(id)
      const view = await client.get<JobView>(route)
      if (view.deployments === undefined)
        session.io.note(
          `job ${id} has no deployments, so it has no engine output; see konor describe job ${id}`,
        )
      else printJobStatus(session.io, view)
      if (options.follow === true && view.deployments !== undefined) return followLog(session, client, route)
      const data = await client.get<JobLogView>(`${route}/log`)
      const lines = data.parts.flatMap(({ lines, ...part }) => lines.map(line => ({ ...part, line })))
      await session.print({
        data,
        names: [`job/${view.id}`],
        text: () => lines.map(createLineText()).join(''),
      })
    })
}

/** Formats log lines, with a heading at the start of each step. */
function createLineText(): (line: LogLine) => string {
  let last = ''
  return ({ path, step, on, line }) => {
    const heading = `== ${step} of ${path} on ${on}\n`
    const text = `${heading === last ? '' : heading}${line}\n`
    last = heading
    return visibleText(text)
  }
}

async function followLog(session: Session, client: Client, route: string): Promise<void> {
  const { io, format, timeoutMs } = session
  const isData = format === 'json' || format === 'jsonl'
  const textOf = isData ? (line: LogLine) => `${visibleText(JSON.stringify(line))}\n` : createLineText()
  const signal = timeoutMs === undefined ? new AbortController().signal : AbortSignal.timeout(timeoutMs)
  const reads = retryingClient(client, io, timeoutMs, true)
  const printed = new Map<string, number>()
  const printUntilEnd = async (): Promise<boolean> => {
    const response = await client.stream(`${route}/log`, {}, undefined, signal)
    // Every stream restarts at the first line, and each deployment's lines stay in order.
    const seen = new Map<string, number>()
    for await (const { event, data } of readEventStream(
      chunksOf(response, nodeClock, SILENCE_MS_MAX, signal),
      () => {},
    )) {
      if (event === 'end') return true
      if (event !== 'line') continue
      const line = JSON.parse(data) as LogLine
      const count = (seen.get(line.path) ?? 0) + 1
      seen.set(line.path, count)
      if (count <= (printed.get(line.path) ?? 0)) continue
      printed.set(line.path, count)
      await io.outWithBackpressure(textOf(line))
    }
    return false
  }
  await client.discoverCentrals()
  for (;;) {
    const isEnded = await printUntilEnd().catch((error: unknown) => {
      if (error instanceof RemoteError && !error.problem.retryable) throw error
      io.detail(`stream interrupted: ${String(error)}`)
      return false
    })
    const { id, state } = await reads.get<JobView>(route)
    if (isEnded) return io.note(`job ${id} ${state}`)
    if (signal.aborted) throw new KonorError('KONOR_CLI_TIMED_OUT', `job ${id} is still ${state}`)
    await sleep(RECONNECT_MS)
  }
}
