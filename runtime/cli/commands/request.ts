import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { NO_PLAN } from '../../core/contract/request-text.ts'
import type { RequestView } from '../../core/contract/request-views.ts'
import type { DiffView, JobView } from '../../core/contract/views.ts'
import { requestColumns } from '../output/columns.ts'
import { type Client, jsonBody } from '../client/client.ts'
import { RemoteError } from '../../client/remote-error.ts'
import { followJob } from '../follow-job.ts'
import { readManifests } from '../manifest-files.ts'
import { printableList, printableItem, renderTable } from '../output/print.ts'
import { renderDiff } from '../output/render-diff.ts'
import type { Session } from '../session.ts'
import { printWarnings } from '../cli-io.ts'
import { typedEntries, versionIn } from '../typed-entries.ts'
import { renderEvidence } from '../output/evidence-text.ts'
import type { CliCommand } from '../cli-command.ts'
import { forceUrgentOption, type QueueFlags, urgentOption, urgentQuery } from '../queue-options.ts'
import { secretKeys } from '../../core/manifest/detect-secrets.ts'
import { sealByGuess } from '../seal-by-guess.ts'
import { repeated, usageError } from '../arguments.ts'
import { addMergeOptions, type ManifestFlags, manifestQuery, mergeHeaders } from '../manifest-options.ts'
import { revealOption } from '../reveal-option.ts'

interface CreateOptions extends ManifestFlags {
  readonly title?: string
  readonly remove?: readonly string[]
  readonly string?: boolean
  readonly seal?: boolean
  readonly from?: string
  readonly submit?: boolean
}

export function declareRequest(program: CliCommand): void {
  const request = program
    .command('request')
    .summary('create, review and publish change requests')
    .description(
      'Create, review and publish change requests. A request holds a change until enough users approve its plan. A publisher can then publish it.',
    )
    .example('konor request create /teams/payments rate-limit=1000 --submit', 'Request a change')
    .next('konor request ls.')
  declareCreate(request)
  declareReads(request)
  declareSteps(request)
  declarePublish(request)
}

function declareCreate(request: CliCommand): void {
  const create = request
    .command('create')
    .summary('create a change request from keys or manifests')
    .argument('[path]', 'ConfigSet path')
    .argument('[entries...]', 'KEY=VALUE, with the same value types as in konor config set')
    .option(
      '-f, --file <path>',
      'manifest file or directory to use instead of keys, or - for standard input (repeatable)',
      repeated,
    )
    .option('--remove <key>', 'key to remove (repeatable)', repeated)
    .option('--string', 'treat every value as a literal string')
    .option(
      '--seal',
      'seal these values, including in the draft (default: seal new keys that look like secrets)',
    )
    .option('--no-seal', 'do not seal keys that look like secrets')
    .option('--from <version>', 'base the change on this version when groups run different versions')
    .option('--title <text>', 'title of the request')
    .option('--submit', 'submit the request for review immediately')
    .example(
      'konor request create /teams/payments rate-limit=1000 --title "Raise the limit"',
      'Create a draft',
    )
    .example('konor request create -f payments.yaml --submit', 'Submit manifests for review')
    .next('konor request submit ID.')
    .run(async (session, path: string | undefined, entries: readonly string[], options: CreateOptions) => {
      const { title, submit } = options
      const query = manifestQuery(options)
      const body = { title, submit, ...(await contentOf(path, entries, options)) }
      const made = await session.client().write<RequestView>('POST', '/api/v1/requests', {
        body: jsonBody(body),
        query,
        headers: mergeHeaders(options),
      })
      await session.print(printableItem(made, requestColumns, `request/${made.id}`))
      printWarnings(session.io, made)
      printNextStep(session, made)
      if (made.problems.length > 0) throw notPublishable(made)
    })
  addMergeOptions(create)
}

/** An invalid draft is still saved, but a script must not treat it as publishable. */
function notPublishable({ id, problems: errors }: RequestView): KonorError {
  const message = `request ${id} cannot be published`
  return new KonorError('KONOR_ENGINE_INVALID', message, { errors })
}

async function contentOf(
  path: string | undefined,
  entries: readonly string[],
  { file, remove = [], string: asText = false, seal, from }: CreateOptions,
): Promise<object> {
  if ((path === undefined) === (file === undefined))
    throw usageError('expected either PATH KEY=VALUE… or -f FILE')
  if (path === undefined) {
    if (from !== undefined)
      throw usageError('--from cannot be combined with -f, because a manifest lists all entries')
    if (seal === true) throw usageError('--seal cannot be combined with -f: use PATH KEY=VALUE --seal')
    const sources = await readManifests(file ?? [])
    return { documents: sources.map(({ text }) => text).join('\n---\n') }
  }
  if (entries.length + remove.length === 0) throw usageError('expected KEY=VALUE, or --remove KEY')
  const set = typedEntries(entries, asText)
  const start = from === undefined ? undefined : versionIn('--from', from)
  const sealing = seal === undefined ? sealByGuess(secretKeys(set)) : seal && { seal: Object.keys(set) }
  return { changes: [{ path, set, remove, from: start, ...sealing }] }
}

function declareReads(request: CliCommand): void {
  request
    .command('ls')
    .alias('list')
    .summary('list change requests, newest first')
    .option('--state <state>', 'filter by state, such as pending-review')
    .example('konor request ls --state pending-review', 'List requests that need a review')
    .next('konor request show ID.')
    .run(async (session, { state }: { readonly state?: string }) => {
      const found = await session.client().list<RequestView>('/api/v1/requests', { state })
      await session.print(printableList(found, requestColumns, ({ id }) => `request/${id}`))
    })

  request
    .command('show')
    .summary('show a change request with its approvals and diff')
    .argument('<id>', 'request ID')
    .addOption(revealOption())
    .example('konor request show ID', 'Review a request before you approve it')
    .next('konor request approve ID --review DIGEST.')
    .run((session, id: string) => showRequest(session, id))
}

export async function showRequest(session: Session, id: string): Promise<void> {
  const client = session.client()
  const found = await client.get<RequestView>(route(id))
  const isOpen = found.plan.digest !== null && found.state !== 'published' && found.state !== 'withdrawn'
  const diff = isOpen ? await diffOf(session, client, found) : undefined
  const text = (isWide: boolean): string => renderRequest(session, found, diff, isWide)
  await session.print({ data: { ...found, diff }, names: [`request/${id}`], text })
  if (diff !== undefined) printWarnings(session.io, diff)
  const isSubmitted = found.state === 'pending-review' || found.state === 'approved'
  if (isSubmitted && diff?.warnings?.includes(NO_PLAN) === true)
    return session.io.note(
      found.message === undefined
        ? 'withdraw it and create a corrected request'
        : "rerun the pipeline's konor apply --request, which replaces the request or names the problem",
    )
  printNextStep(session, found, diff !== undefined)
}

export async function printRequest(session: Session, request: RequestView): Promise<void> {
  await session.print(printableItem(request, requestColumns, `request/${request.id}`))
  printNextStep(session, request)
}

/**
 * Returns a request's diff. Prints a note and returns undefined if central denies access or cannot compile the
 * request.
 */
async function diffOf(
  { io }: Session,
  client: Client,
  { id, review }: RequestView,
): Promise<DiffView | undefined> {
  try {
    return await client.get<DiffView>(`${route(id)}/diff`, { review })
  } catch (error) {
    if (!(error instanceof RemoteError)) throw error
    io.note(`cannot show the diff: ${error.message}`)
    return undefined
  }
}

function renderRequest(
  { io }: Session,
  found: RequestView,
  diff: DiffView | undefined,
  isWide: boolean,
): string {
  const { approvals, reason, problems, job } = found
  const lines = [
    ...approvals.map(({ by, at }) => `approved by ${by} at ${at}`),
    ...(reason === undefined ? [] : [`reason: ${reason}`]),
    ...(found.allowJump ?? []).map(key => `allows a jump in the size of ${key}`),
    ...(found.force ? ['allows a selector to remove nodes on which processes run'] : []),
    ...problems.map(({ pointer = '', message }) => `problem: ${pointer} ${message}`),
    ...(job === undefined ? [] : [`published by job/${job}`]),
  ]
  return [
    renderTable([found], requestColumns, isWide),
    ...lines.map(line => `${line}\n`),
    diff === undefined ? '' : `\n${renderDiff(diff, io)}`,
    found.evidence === undefined ? '' : `\n${renderEvidence(found.evidence, isWide)}`,
  ].join('')
}

const STEPS = {
  submit: [
    'submit a request for review, and plan it again if it is stale',
    'konor request ls --state pending-review',
  ],
  approve: ["approve a request's plan", 'konor request publish ID'],
  reject: ['reject a request and return it to its author', 'konor request show ID'],
  withdraw: ['withdraw a request', 'konor request ls'],
} as const

interface StepFlags {
  readonly reason?: string
  readonly review?: string
}

function declareSteps(request: CliCommand): void {
  for (const [step, [summary, next]] of Object.entries(STEPS)) {
    const command = request
      .command(step)
      .summary(summary)
      .argument('<id>', 'request ID')
      .option('--reason <text>', 'comment for other users and the audit log')
      .example(`konor request ${step} ID`, summary)
      .next(`${next}.`)
      .run(async (session, id: string, { reason, review }: StepFlags) => {
        const client = session.client()
        const seen = step === 'approve' && review === undefined ? await digestOf(client, id) : { review }
        const body = { reason, ...seen }
        const found = await client.post<RequestView>(`${route(id)}/${step}`, body)
        await printRequest(session, found)
      })
    if (step === 'approve')
      command.option(
        '--review <digest>',
        'fail if the request has changed since konor request show printed this digest (required if the request was edited after its submission)',
      )
  }
}

/** Without `--review`, an approval covers the current plan, which the user may not have seen. */
async function digestOf(client: Client, id: string): Promise<{ readonly digest?: string }> {
  const { plan } = await client.get<RequestView>(route(id))
  return plan.digest === null ? {} : { digest: plan.digest }
}

interface PublishFlags extends Pick<QueueFlags, 'urgent'> {
  readonly reason?: string
  readonly breakGlass?: string
  readonly force?: boolean
  readonly wait?: boolean
}

/** Rejects an empty reason, or a flag that was parsed as the reason. */
function emergencyReason(text: string): string {
  if (text.trim() === '' || text.startsWith('--')) throw usageError('--break-glass: expected a reason')
  return text
}

function declarePublish(request: CliCommand): void {
  request
    .command('publish')
    .summary('roll out an approved request')
    .argument('<id>', 'request ID')
    .option('--reason <text>', 'comment for other users and the audit log')
    .option(
      '--break-glass <reason>',
      'publish without approvals in an emergency; requires the admin role, and the reason is audited',
      emergencyReason,
    )
    .addOption(urgentOption())
    .addOption(forceUrgentOption())
    .option('--wait', 'wait for the job to finish')
    .example('konor request publish ID --wait', 'Publish a request and wait for the rollout')
    .example(
      'konor request publish ID --break-glass "payments are down" --urgent --message INC-42',
      'Skip approvals, soak times and waves in an emergency',
    )
    .next('konor rollout status GROUP.')
    .run(async (session, id: string, { reason, breakGlass, wait, force, ...flags }: PublishFlags) => {
      const query = { ...urgentQuery(session, flags), force }
      const client = session.client()
      const body = jsonBody({ reason, breakGlass })
      const before = breakGlass === undefined ? undefined : await client.get<RequestView>(route(id))
      if (before?.state === 'rejected')
        session.io.note(`this request was rejected${before.reason === undefined ? '' : `: ${before.reason}`}`)
      const found = await client.write<RequestView>('POST', `${route(id)}/publish`, { body, query })
      printWarnings(session.io, found)
      if (wait !== true || found.job === undefined) {
        await session.print(printableItem(found, requestColumns, `request/${id}`))
        return session.io.note(`published by job/${found.job}; check it with: konor job show ${found.job}`)
      }
      await followJob(session, client, await client.get<JobView>(`/api/v1/jobs/${found.job}`))
    })
}

function printNextStep(
  { io }: Session,
  { id, state, needed, affects, approvals, plan, review, unless, reason }: RequestView,
  isDiffShown = false,
): void {
  // Each Namespace counts its own publishers, so a request can have `needed` approvals and still lack one.
  const left = Math.max(1, needed - approvals.length)
  const whose = affects === undefined ? '' : ` (from publishers of ${affects.join(' and ')})`
  const how = isDiffShown
    ? `approve it with: konor request approve ${id}${review === undefined ? '' : ` --review ${review}`}`
    : `review it with: konor request show ${id}`
  const next = {
    draft:
      plan.digest === null
        ? 'the draft is saved but cannot be submitted: withdraw it and create a corrected request'
        : `submit it with: konor request submit ${id}`,
    'pending-review': `needs ${left} more ${left === 1 ? 'approval' : 'approvals'}${whose}. A publisher who is not an author can ${how}`,
    approved: unless?.publish ?? `publish it with: konor request publish ${id}`,
    rejected: `the request was rejected${reason === undefined ? '' : `: ${reason}`}. Revert or correct the change, or submit it again with: konor request submit ${id}`,
    stale: `the request is stale; review it and submit it again with: konor request submit ${id}`,
    published: undefined,
    withdrawn: undefined,
  }[state]
  if (next !== undefined) io.note(next)
}

function route(id: string): string {
  return `/api/v1/requests/${encodeURIComponent(id.replace(/^request\//, ''))}`
}
