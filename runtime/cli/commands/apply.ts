import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { DiffView, PlanView } from '../../core/contract/views.ts'
import type { JobView } from '../../core/contract/views.ts'
import type { RequestView } from '../../core/contract/request-views.ts'
import { type Body, retryingClient } from '../client/client.ts'
import { ExitWith } from '../run-program.ts'
import { waitForRequest } from '../wait-for-request.ts'
import { printRequest } from './request.ts'
import type { Query } from '../../client/requester.ts'
import { fileOption, manifestBody } from '../manifest-files.ts'
import { finishWrite } from '../follow-job.ts'
import { renderDiff } from '../output/render-diff.ts'
import type { Session } from '../session.ts'
import { findHeld, refuseHeld, refuseSkipped, printHeld, warnOfMissingValues } from '../output/held-text.ts'
import { printWarnings } from '../cli-io.ts'
import {
  type ManifestFlags,
  manifestQuery,
  mergeHeaders,
  mergeQuery,
  addManifestOptions,
  withWayOut,
} from '../manifest-options.ts'
import type { CliCommand } from '../cli-command.ts'
import {
  ignoreRequestsOption,
  type QueueFlags,
  supersedeOption,
  urgentOption,
  urgentQuery,
} from '../queue-options.ts'
import { revealOption } from '../reveal-option.ts'

interface ApplyOptions extends ManifestFlags, QueueFlags {
  readonly file: readonly string[]
  readonly wait?: boolean
  readonly request?: boolean
  readonly dryRun?: boolean
  readonly plan?: string
  readonly onFailure?: string
}

export function declareApply(program: CliCommand): void {
  const subcommand = program
    .command('apply')
    .summary('apply manifests as one job')
    .description(
      'Apply manifests atomically, as one job, and roll out the changes. Edits that were made outside the files stay. The modules of an Offer are uploaded with it.',
    )
    .addOption(fileOption())
    .option(
      '--wait',
      'wait for the job; exit with code 8 if it does not succeed, or if the files still have a rejected value',
    )
    .option(
      '--request',
      'submit a change request if the files need approval, and replace your earlier such requests',
    )
    .option('--dry-run', 'validate and print the changes without applying them')
    .option('--plan <digest>', 'apply only if the plan has this digest (see `konor plan`)')
    .option(
      '--on-failure <mode>',
      'keep | rollback-all: what happens to the other groups when one group fails',
    )
    .addOption(supersedeOption())
    .addOption(urgentOption())
    .addOption(ignoreRequestsOption())
    .addOption(revealOption())
    .example('konor apply -f payments.yaml --wait', 'Apply a file and wait for the rollout')
    .example('konor apply -f manifests/ --dry-run', 'Preview the changes in a directory')
    .example('konor apply -f shop/ --prune /shop --wait', 'Also delete the ConfigSets whose files are gone')
    .example('konor apply -f config/ --no-keep-edits', 'Also revert every change made outside the files')
    .example('cat group.yaml | konor apply -f -', 'Apply from standard input')
    .next('konor rollout status GROUP, or konor get jobs.')
    .run(async (session, options: ApplyOptions) => {
      const urgent = urgentQuery(session, options)
      const client = session.client()
      const body = await manifestBody(options, session.io)
      const query = {
        plan: options.plan?.replace(/^plan\//, ''),
        onFailure: options.onFailure,
        supersede: options.supersede,
        request: options.request,
        ignoreRequests: options.ignoreRequests,
        ...urgent,
        ...manifestQuery(options),
      }
      if (options.dryRun === true) {
        await withWayOut(
          options,
          dryRun(session, body, { query: { ...query, dryRun: true }, headers: mergeHeaders(options) }),
        )
        return session.io.note(
          'dry run: nothing was changed. Apply this exact plan with: konor apply -f … --plan DIGEST',
        )
      }
      const job = await withWayOut(
        options,
        client.write<JobView | RequestView>('POST', '/api/v1/apply', {
          body,
          query,
          headers: mergeHeaders(options),
        }),
      )
      printWarnings(session.io, job)
      if ('approvals' in job) return finishRequest(session, job, options)
      // Central's warnings already name the held values, and a pipeline waits for them next.
      const isPipeline = options.skipRejected ?? (options.request === true && options.keepEdits !== false)
      const isQuiet = (session.settings.isOn('quiet') || isPipeline) && options.wait !== true
      const applied = { body, query: mergeQuery(options) }
      const held = isQuiet || job.kind === 'deploy' ? [] : await findHeld(session.client(body), job, applied)
      if (options.wait !== true) printHeld(session, held)
      const ended = await finishWrite(session, client, job, options, 'success-or-held')
      if (options.wait !== true) return
      // An urgent change waits for no other job.
      const awaited = job.urgent === true ? held.filter(one => one.job === undefined) : held
      await refuseHeld(session, client, awaited)
      await warnOfMissingValues(session, session.client(body), ended, applied)
      await refuseSkipped(client, job)
    })
  addManifestOptions(subcommand)
}

async function finishRequest(session: Session, request: RequestView, { wait }: ApplyOptions): Promise<void> {
  const { io, timeoutMs } = session
  await printRequest(session, request)
  if (wait !== true && request.state === 'rejected') return
  if (wait !== true) return io.note(`follow it with: konor wait request/${request.id} --for=committed`)
  const { verdict } = await waitForRequest(
    session,
    retryingClient(session.client(), io, timeoutMs),
    request.id,
  )
  if (verdict !== 'holds') throw new ExitWith(8)
}

/** Prints what an apply of `body` would change. Throws the error that the apply would get. */
export async function dryRun(
  session: Session,
  body: Body,
  call: { readonly query?: Query; readonly headers?: Readonly<Record<string, string>> },
  route = '/api/v1/apply',
): Promise<void> {
  const dry = await session
    .client(body)
    .write<{ plan: PlanView; diff: DiffView }>('POST', route, { body, ...call })
  await session.print({
    data: dry,
    names: [`plan/${dry.plan.digest}`],
    text: () => `${renderDiff(dry.diff, session.io)}plan ${dry.plan.digest}\n`,
  })
  printWarnings(session.io, dry.diff)
  const denied = (dry.diff.deployments ?? []).flatMap(one =>
    'denied' in one ? `${one.path}: ${one.denied?.join('; ')}` : [],
  )
  if (denied.length > 0) throw new KonorError('KONOR_ENGINE_RULE_DENIED', denied.join('; '))
}
