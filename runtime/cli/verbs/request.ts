import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { DiffView } from '../../control/reads.ts'
import type { RequestView } from '../../control/request-views.ts'
import type { JobView } from '../../control/views.ts'
import type { Column } from '../../kinds/column.ts'
import { type Client, jsonBody } from '../client/client.ts'
import { RemoteError } from '../../client/remote-error.ts'
import { followJob } from '../follow-job.ts'
import { readManifests } from '../manifest-files.ts'
import { listOf, oneOf, renderTable } from '../output/print.ts'
import { renderDiff } from '../output/render-diff.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../verb.ts'
import { tellWarnings } from '../cli-io.ts'
import { typedEntries, versionIn } from '../typed-entries.ts'

interface CreateOptions {
  readonly file?: readonly string[]
  readonly title?: string
  readonly remove?: readonly string[]
  readonly string?: boolean
  readonly seal?: boolean
  readonly from?: string
  readonly submit?: boolean
}

const columns: readonly Column<RequestView>[] = [
  { title: 'ID', cell: ({ id }) => id },
  { title: 'STATE', cell: ({ state }) => state },
  { title: 'APPROVALS', cell: ({ approvals, needed }) => `${approvals.length}/${needed}` },
  { title: 'CHANGES', cell: ({ base }) => Object.keys(base).join(',') },
  { title: 'AUTHOR', cell: ({ author }) => author },
  { title: 'TITLE', cell: ({ title }) => title },
  { title: 'CREATED', cell: ({ createdAt }) => createdAt, wide: true },
]

export function declareRequest(program: Command): void {
  const request = program.command('request').summary('changes that others have to agree to')
  request.description(
    'A request holds changes until enough people have approved its plan; then it is published.',
  )
  declareCreate(request)
  declareReads(request)
  declareSteps(request)
  declarePublish(request)
  teach(request, {
    examples: [['konor request create /teams/payments rate-limit=1000 --submit', 'ask for a change']],
    next: 'konor request ls.',
  })
}

function declareCreate(request: Command): void {
  const create = request
    .command('create')
    .summary('draft a change, of keys or of manifests')
    .argument('[path]', 'the path of a ConfigSet')
    .argument('[entries...]', 'KEY=VALUE; the value is JSON where it reads as JSON, text otherwise')
    .option(
      '-f, --file <path>',
      'manifests in place of keys: a file, a directory, or -; repeatable',
      collected,
    )
    .option('--remove <key>', 'a key to remove; repeatable', collected)
    .option('--string', 'take every value as text')
    .option('--seal', 'seal these values, in the draft already')
    .option('--from <version>', 'start from this version, where groups run different ones')
    .option('--title <text>', 'what it is about')
    .option('--submit', 'ask for reviews at once')
    .action(
      async (
        path: string | undefined,
        entries: readonly string[],
        options: CreateOptions,
        command: Command,
      ) => {
        const session = await openSession(command)
        const { title, submit } = options
        const body = jsonBody({ title, submit, ...(await contentOf(path, entries, options)) })
        const made = await session.client().write<RequestView>('POST', '/api/v1/requests', { body })
        await session.print(oneOf(made, columns, `request/${made.id}`))
        tellWarnings(session.io, made)
        tellNext(session, made)
        if (made.problems.length > 0) throw notPublishable(made)
      },
    )
  teach(create, {
    examples: [
      ['konor request create /teams/payments rate-limit=1000 --title "more for Monday"', 'a draft'],
      ['konor request create -f payments.yaml --submit', 'whole manifests, to the reviewers at once'],
    ],
    next: 'konor request submit ID.',
  })
}

/** A draft may be wrong, and is kept; a script must not take it for one that can be published. */
function notPublishable({ id, problems: errors }: RequestView): KonorError {
  const message = `request ${id} cannot be published`
  return new KonorError('KONOR_ENGINE_INVALID', message, { errors })
}

async function contentOf(
  path: string | undefined,
  entries: readonly string[],
  { file, remove = [], string: asText = false, seal = false, from }: CreateOptions,
): Promise<object> {
  if ((path === undefined) === (file === undefined))
    throw new KonorError('KONOR_CLI_USAGE', 'expected either PATH KEY=VALUE… or -f FILE')
  if (path === undefined) {
    if (from !== undefined)
      throw new KonorError('KONOR_CLI_USAGE', '--from: a manifest says all that it holds')
    if (seal) throw new KonorError('KONOR_CLI_USAGE', '--seal: name the keys, as in PATH KEY=VALUE --seal')
    const sources = await readManifests(file ?? [])
    return { documents: sources.map(({ text }) => text).join('\n---\n') }
  }
  if (entries.length + remove.length === 0)
    throw new KonorError('KONOR_CLI_USAGE', 'expected KEY=VALUE, or --remove KEY')
  const set = typedEntries(entries, asText)
  const start = from === undefined ? undefined : versionIn('--from', from)
  return { changes: [{ path, set, remove, from: start, seal: seal ? Object.keys(set) : undefined }] }
}

function declareReads(request: Command): void {
  const list = request
    .command('ls')
    .alias('list')
    .summary('requests, the newest first')
    .option('--state <state>', 'only in this state, as pending-review')
    .action(async ({ state }: { readonly state?: string }, command: Command) => {
      const session = await openSession(command)
      const found = await session.client().list<RequestView>('/api/v1/requests', { state })
      await session.print(listOf(found, columns, ({ id }) => `request/${id}`))
    })
  teach(list, {
    examples: [['konor request ls --state pending-review', 'what waits for a review']],
    next: 'konor request show ID.',
  })

  const show = request
    .command('show')
    .summary('who asks for what, who agreed, and what it would change now')
    .argument('<id>', 'of the request')
    .action(async (id: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const client = session.client()
      const found = await client.get<RequestView>(route(id))
      const isOpen = found.plan.digest !== null && found.state !== 'published' && found.state !== 'withdrawn'
      const diff = isOpen ? await diffOf(session, client, id) : undefined
      const text = (isWide: boolean): string => renderRequest(session, found, diff, isWide)
      await session.print({ data: { ...found, diff }, names: [`request/${id}`], text })
      if (diff !== undefined) tellWarnings(session.io, diff)
      tellNext(session, found)
    })
  teach(show, {
    examples: [['konor request show ID', 'before you approve it']],
    next: 'konor request approve ID.',
  })
}

/** What a request would change; undefined, with a note, where central refuses to say it or cannot compile it. */
async function diffOf({ io }: Session, client: Client, id: string): Promise<DiffView | undefined> {
  try {
    return await client.get<DiffView>(`${route(id)}/diff`)
  } catch (error) {
    if (!(error instanceof RemoteError)) throw error
    io.note(`what it would change is not shown: ${error.message}`)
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
    ...problems.map(({ pointer = '', message }) => `problem: ${pointer} ${message}`),
    ...(job === undefined ? [] : [`published by job/${job}`]),
  ]
  return [
    renderTable([found], columns, isWide),
    ...lines.map(line => `${line}\n`),
    diff === undefined ? '' : `\n${renderDiff(diff, io)}`,
  ].join('')
}

const STEPS = {
  submit: ['ask for reviews; a stale request is compiled anew', 'konor request ls --state pending-review'],
  approve: ['agree to its plan', 'konor request publish ID'],
  reject: ['send it back to its author', 'konor request show ID'],
  withdraw: ['give it up', 'konor request ls'],
} as const

function declareSteps(request: Command): void {
  for (const [step, [summary, next]] of Object.entries(STEPS)) {
    const verb = request
      .command(step)
      .summary(summary)
      .argument('<id>', 'of the request')
      .option('--reason <text>', 'for the others, and the audit')
      .action(async (id: string, { reason }: { readonly reason?: string }, command: Command) => {
        const session = await openSession(command)
        const client = session.client()
        const seen = step === 'approve' ? await digestOf(client, id) : {}
        const body = jsonBody({ reason, ...seen })
        const found = await client.write<RequestView>('POST', `${route(id)}/${step}`, { body })
        await session.print(oneOf(found, columns, `request/${id}`))
        tellNext(session, found)
      })
    teach(verb, { examples: [[`konor request ${step} ID`, summary]], next: `${next}.` })
  }
}

/** What is approved is the plan as it is while this runs: an edit in between is refused. */
async function digestOf(client: Client, id: string): Promise<{ readonly digest?: string }> {
  const { plan } = await client.get<RequestView>(route(id))
  return plan.digest === null ? {} : { digest: plan.digest }
}

interface PublishFlags {
  readonly reason?: string
  readonly breakGlass?: string
  readonly wait?: boolean
}

/** A flag that was typed in the place of the reason is none. */
function emergencyReason(text: string): string {
  if (text.trim() === '' || text.startsWith('--'))
    throw new KonorError('KONOR_CLI_USAGE', '--break-glass: expected the reason')
  return text
}

function declarePublish(request: Command): void {
  const publish = request
    .command('publish')
    .summary('roll out what is approved')
    .argument('<id>', 'of the request')
    .option('--reason <text>', 'for the others, and the audit')
    .option(
      '--break-glass <reason>',
      'an emergency: as an admin, without approvals; the audit has the reason',
      emergencyReason,
    )
    .option('--wait', 'follow the job to its end')
    .action(async (id: string, { reason, breakGlass, wait }: PublishFlags, command: Command) => {
      const session = await openSession(command)
      const client = session.client()
      const body = jsonBody({ reason, breakGlass })
      const before = breakGlass === undefined ? undefined : await client.get<RequestView>(route(id))
      if (before?.state === 'rejected')
        session.io.note(`it was rejected${before.reason === undefined ? '' : `: ${before.reason}`}`)
      const found = await client.write<RequestView>('POST', `${route(id)}/publish`, { body })
      if (wait !== true || found.job === undefined) {
        await session.print(oneOf(found, columns, `request/${id}`))
        return session.io.note(`published by job/${found.job}: konor job show ${found.job}`)
      }
      await followJob(session, client, await client.get<JobView>(`/api/v1/jobs/${found.job}`))
    })
  teach(publish, {
    examples: [
      ['konor request publish ID --wait', 'and watch it roll'],
      ['konor request publish ID --break-glass "payments are down"', 'an emergency'],
    ],
    next: 'konor rollout status GROUP.',
  })
}

function tellNext(
  { io }: Session,
  { id, state, needed, affects, approvals, plan, unless }: RequestView,
): void {
  // Each Namespace counts its own publishers, so a request can have `needed` approvals and still lack one.
  const left = Math.max(1, needed - approvals.length)
  const whose = affects === undefined ? '' : ` (publishers of ${affects.join(' and ')} have to approve)`
  const next = {
    draft:
      plan.digest === null
        ? 'it is kept, and cannot be submitted like this: withdraw it, and create a better one'
        : `submit it with: konor request submit ${id}`,
    'pending-review': `waits for ${left} more ${left === 1 ? 'approval' : 'approvals'}${whose}. Another publisher runs: konor request approve ${id}`,
    approved: unless?.publish ?? `publish it with: konor request publish ${id}`,
    rejected: `submit it again with: konor request submit ${id}`,
    stale: `look at it again, then: konor request submit ${id}`,
    published: undefined,
    withdrawn: undefined,
  }[state]
  if (next !== undefined) io.note(next)
}

function route(id: string): string {
  return `/api/v1/requests/${encodeURIComponent(id.replace(/^request\//, ''))}`
}

function collected(one: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), one]
}
