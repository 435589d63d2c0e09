import { type Client, jsonBody, retryingClient } from '../client/client.ts'
import { printWarnings } from '../cli-io.ts'
import { ExitWith } from '../run-program.ts'
import type { Session } from '../session.ts'
import { sleep } from '../sleep.ts'
import type { ConfigSetRow } from '../../core/contract/config-views.ts'
import { configRoute, absolute } from '../resources/config-sets.ts'
import { printableList } from '../output/print.ts'
import { configSet } from '../../core/kinds/configset/configset.ts'
import type { EntryDiff } from '../../core/contract/diff-views.ts'
import type { ComparisonView, ComparedKey, PromotionView } from '../../core/contract/promotion-views.ts'
import { renderChanges } from '../output/render-diff.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { versionIn } from '../typed-entries.ts'
import type { JobView } from '../../core/contract/job-views.ts'
import type { RequestView } from '../../core/contract/request-views.ts'
import { formatChanges, linesOf } from '../output/change-text.ts'
import { finishEdit } from '../output/held-text.ts'
import { printRequest } from './request.ts'
import { followJob } from '../follow-job.ts'
import { renderEvidence } from '../output/evidence-text.ts'
import { createTimeoutCheck } from '../follow-timeout.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'
import { allowJumpOption } from '../allow-jump.ts'
import type { JumpOptions } from '../../core/contract/writes.ts'
import { revealOption } from '../reveal-option.ts'

const POLL_MS = 1_000

interface PromoteOptions extends JumpOptions {
  readonly all?: true
  readonly job?: string
  readonly base?: string
  readonly dryRun?: boolean
  readonly wait?: boolean
}

/** Declares `config ls`, `config diff` and `config promote`. */
export function declareConfigEnvironments(config: CliCommand): void {
  declareList(config)
  declareComparison(config)
  declarePromote(config)
}

function declareList(config: CliCommand): void {
  config
    .command('ls')
    .summary('list the ConfigSets at and below a path')
    .argument('[prefix]', 'path prefix (default: /)')
    .example('konor config ls /shop', 'List the ConfigSets of one service')
    .next('konor config get PATH.')
    .run(async (session, prefix: string | undefined) => {
      const path = absolute(prefix ?? '/')
      const client = session.client()
      const sets = await (path === '/'
        ? client.list<ConfigSetRow>('/api/v1/config/')
        : client.list<ConfigSetRow>(configRoute(path), { recursive: true }))
      await session.print(printableList(sets, configSet.columns, set => `configset${set.path}`))
      if (sets.length === 0) session.io.note(`no ConfigSets found under ${path}`)
    })
}

function declareComparison(config: CliCommand): void {
  config
    .command('diff')
    .summary('compare two ConfigSets or two groups')
    .description(
      'Compare the head versions of two ConfigSets, or the committed values of two groups. Central compares sealed values without revealing them. Exit code 0 means that the sides are equal, and exit code 1 that they differ.',
    )
    .argument('<a>', 'ConfigSet path, or group/NAME')
    .argument('<b>', 'ConfigSet path, or group/NAME')
    .addOption(revealOption())
    .example('konor config diff /shop/staging /shop/prod', 'Compare two ConfigSets')
    .example('konor config diff group/shop-staging group/shop-prod', 'Compare what two groups run')
    .next('konor config promote FROM TO KEY.')
    .run(async (session, a: string, b: string) => {
      const sides = [parseComparisonSide(a), parseComparisonSide(b)] as const
      const query = { sides: sides.join(), differing: true }
      const found = await session.client().get<ComparisonView>('/api/v1/comparison', query)
      const changes = found.items.map(changeIn)
      await session.print({
        data: found,
        names: changes.map(({ key }) => key),
        text: () => renderChanges(sides, changes, session.io) || 'no differences\n',
      })
      printWarnings(session.io, found)
      if (found.differs) throw new ExitWith(1)
    })
}

function changeIn({ key, values: [before, after] }: ComparedKey): EntryDiff {
  const op = !before ? 'added' : after ? 'changed' : 'removed'
  return {
    key,
    op,
    ...(before && { before: before.value }),
    ...(after && { after: after.value, from: after.from }),
  }
}

function parseComparisonSide(name: string): string {
  const side = name.startsWith('group/') ? name : absolute(name)
  if (!side.includes(',')) return side
  throw usageError(`expected a path or group/NAME, got ${JSON.stringify(name)}`)
}

function declarePromote(config: CliCommand): void {
  config
    .command('promote')
    .summary('copy committed values to another ConfigSet')
    .description(
      'Copy the values that the groups of one ConfigSet have committed to another ConfigSet. A value that was rolled back or is still rolling out is never copied. The promotion is one job, or one change request if the target requires approvals. Promoting a sealed value requires the publisher role at the source.',
    )
    .argument('<from>', 'source ConfigSet path')
    .argument('<to>', 'target ConfigSet path')
    .argument('[keys...]', 'keys to promote; db.pool selects a part of the map db')
    .option('--all', 'promote every key; keys that only the target has stay as they are')
    .option('--job <id>', 'promote the keys that this job set or removed in the source')
    .option(
      '--base <version>',
      'base the change on this version when groups run different versions of the target',
    )
    .addOption(allowJumpOption())
    .option('--dry-run', 'print the changes and where their values ran, without promoting')
    .option('--wait', 'wait for the job to finish, and first for a change request to be published')
    .addOption(revealOption())
    .example('konor config promote /shop/staging /shop/prod rate-limit --wait', 'Promote one key')
    .example(
      'konor config promote /shop/staging /shop/prod --all --dry-run',
      'Preview the promotion of every key',
    )
    .next('konor config history PATH shows the origin of each version.')
    .run((session, from: string, to: string, keys: readonly string[], options: PromoteOptions) =>
      runPromotion(session, promotionBody(from, to, keys, options), options),
    )
}

function promotionBody(
  from: string,
  to: string,
  keys: readonly string[],
  { all, job, base }: PromoteOptions,
): object {
  if ([keys.length > 0, all === true, job !== undefined].filter(Boolean).length !== 1)
    throw usageError('expected exactly one of KEY…, --all and --job ID')
  const group = [from, to].find(name => name.startsWith('group/'))
  if (group !== undefined)
    throw usageError(
      `expected a ConfigSet path, got ${group}. To find the path of a key, run: konor get values ${group}`,
    )
  return {
    from: absolute(from),
    to: absolute(to),
    keys: keys.length > 0 ? keys : undefined,
    all,
    job: job?.replace(/^job\//, ''),
    base: base === undefined ? undefined : versionIn('--base', base),
  }
}

async function runPromotion(session: Session, body: object, options: PromoteOptions): Promise<void> {
  const { io } = session
  const client = session.client()
  const query = { allowJump: options.allowJump }
  const preview = await client.write<PromotionView>('POST', '/api/v1/promotions/preview', {
    body: jsonBody(body),
    query,
  })
  const { to, changes, unchanged, digest } = preview
  if (options.dryRun === true) return printPreview(session, preview)
  // The digest ensures that the notes below describe what central promoted.
  const made = await client.write<JobView | RequestView>('POST', '/api/v1/promotions', {
    body: jsonBody({ ...body, digest }),
    query,
  })
  for (const line of linesOf(formatChanges(changes))) io.note(line)
  if (unchanged > 0) io.note(unchanged === 1 ? '1 key unchanged' : `${unchanged} keys unchanged`)
  printWarnings(io, made)
  if (!('approvals' in made)) return finishEdit(session, client, made, to, options)
  if (options.wait !== true) return printRequest(session, made)
  io.note(
    `${to} requires approval; waiting until request ${made.id} is published. Review it with: konor describe request ${made.id}`,
  )
  await followJob(session, client, await publishedJob(session, client, made.id))
}

async function printPreview(session: Session, preview: PromotionView): Promise<void> {
  const { to, changes, evidence, needsRequest } = preview
  const sides = [to, `${to} after the promotion`] as const
  await session.print({
    data: preview,
    names: changes.map(({ key }) => `${to}/${key}`),
    text: isWide =>
      changes.length === 0
        ? 'no changes\n'
        : `${renderChanges(sides, changes, session.io)}\n${renderEvidence(evidence, isWide)}`,
  })
  printWarnings(session.io, preview)
  if (needsRequest)
    session.io.note(`${to} requires approval, so this promotion would create a change request`)
}

async function publishedJob({ io, timeoutMs }: Session, client: Client, id: string): Promise<JobView> {
  const reads = retryingClient(client, io, timeoutMs, true)
  const isTimedOut = createTimeoutCheck(timeoutMs)
  for (;;) {
    const { state, job, reason } = await reads.get<RequestView>(`/api/v1/requests/${id}`)
    if (job !== undefined) return reads.get<JobView>(`/api/v1/jobs/${job}`)
    const help = `Check the request with \`konor describe request ${id}\`.`
    if (state !== 'pending-review' && state !== 'approved')
      throw new KonorError(
        'KONOR_CLI_JOB_FAILED',
        `request ${id} is ${state}${reason === undefined ? '' : `: ${reason}`}`,
        { help },
      )
    if (isTimedOut(undefined))
      throw new KonorError('KONOR_CLI_TIMED_OUT', `request ${id} is still ${state}`, { help })
    await sleep(POLL_MS)
  }
}
