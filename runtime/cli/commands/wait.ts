import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { retryingClient } from '../client/client.ts'
import { unlessMissing } from '../../client/remote-error.ts'
import { conditionName, conditionOf, type ConditionState, isJobEnd } from '../condition.ts'
import { ExitWith } from '../run-program.ts'
import type { DeploymentView } from '../../core/contract/deployment-views.ts'
import type { UpgradeView } from '../../core/contract/upgrade-views.ts'
import type { GroupView } from '../../core/contract/views.ts'
import { rolledBackText } from '../output/held-text.ts'
import { createTimeoutCheck } from '../follow-timeout.ts'
import type { Session } from '../session.ts'
import { createPollDelay } from '../poll-delay.ts'
import { sleep } from '../sleep.ts'
import { withInterruptHint } from '../cli-io.ts'
import { supportedBy, resourceTypeNamed } from '../resources/resource-types.ts'
import { upgradeRoute } from '../follow-upgrade.ts'
import { displayName } from '../../core/contract/display-name.ts'
import type { CliCommand, ClientParts } from '../cli-command.ts'
import type { ResourceType } from '../resources/resource-type.ts'
import { waitForRequest } from '../wait-for-request.ts'
import { waitForSubmission } from '../wait-for-submission.ts'
import { stateCheck, type WaitResult, waitForJobs } from '../wait-for-jobs.ts'
import { usageError } from '../arguments.ts'

const POLL_MS = 200

export function declareWait(program: CliCommand, { resources }: ClientParts): void {
  program
    .command('wait')
    .summary('wait for a resource to meet a condition')
    .description(
      'Wait for a resource to meet a condition. Exit code 0 means that the condition is met. Exit code 1 means that it can no longer be met, for example because the job failed. Exit code 7 means a timeout. For a job, `committed` covers every value that the job submitted, including those that it only repeated. It waits for the other jobs that deliver them, and fails at once if one was rejected, undone, aborted or canceled. For a request, `committed` follows its successors and then its job. It fails if the request is rejected, stale or withdrawn by a user.',
    )
    .argument('<resource>', 'KIND/NAME, such as job/ID, request/ID, group/NAME, node/NAME or deployment/PATH')
    .requiredOption(
      '--for <condition>',
      'a state (succeeded, steady, ready, operating, alive …), committed, applied, revision=N, exists or deleted',
    )
    .example(
      'konor wait job/01J… --for=committed',
      'Wait in a pipeline until every group has the submitted values',
    )
    .example('konor wait job/01J… --for=succeeded --timeout 5m', 'Wait only for the changes of one job')
    .example(
      'konor wait group/payments-prod --for=revision=12',
      'Wait until a group commits revision 12 or later',
    )
    .example('konor wait deployment/shop/orders-db --for=ready', 'Wait until a deployment is ready')
    .example('konor wait offer/postgres --for=succeeded', 'Wait for an offer upgrade')
    .example('konor wait node/n7 --for=operating', 'Wait until a node has joined and synced')
    .next('konor describe KIND NAME shows why a condition is not met.')
    .run(async (session, target: string, options: { readonly for: string }) => {
      const slash = target.indexOf('/')
      if (slash <= 0) throw usageError(`${JSON.stringify(target)}: expected KIND/NAME`)
      const kind = resourceTypeNamed(target.slice(0, slash), supportedBy('wait', resources))
      const { verdict, details, successor } = await withInterruptHint(
        session.io,
        `stopped waiting for ${target}; any running change continues`,
        () => waitFor(session, kind, target, options.for),
      )
      const names = [target]
      const data = { thing: target, condition: options.for, holds: verdict === 'holds', ...details }
      await session.print({
        data,
        names,
        text: () =>
          `${successor ?? target} ${verdict === 'holds' ? options.for : `cannot meet the condition ${options.for}`}\n`,
      })
      if (verdict === 'never') throw new ExitWith(1)
    })
}

async function waitFor(
  session: Session,
  kind: ResourceType,
  target: string,
  wanted: string,
): Promise<WaitResult> {
  const name = target.slice(target.indexOf('/') + 1)
  const connect = () => retryingClient(session.client(), session.io, session.timeoutMs)
  const isJob = kind.singular === 'job'
  if (isJob && conditionName(wanted) === 'committed') return waitForSubmission(session, connect(), name)
  if (kind.singular === 'request' && conditionName(wanted) === 'committed')
    return waitForRequest(session, connect(), name)
  const condition = conditionOf(kind.singular, wanted)
  // An offer's state is the state of its upgrade.
  const isOfUpgrade = kind.singular === 'offer' && !['exists', 'deleted'].includes(wanted)
  const route = isOfUpgrade ? upgradeRoute(name) : kind.route(name)
  const client = connect()
  if (isJob) {
    // A slow poll could miss a state that the job only passes through.
    const delayMs = isJobEnd(wanted) ? createPollDelay(session, POLL_MS) : () => POLL_MS
    return waitForJobs(
      session,
      `${target} is not ${wanted} yet`,
      stateCheck(client, route, condition),
      delayMs,
    )
  }
  const printReason = createReasonPrinter(session, target)
  const verdict = await poll(session, target, wanted, async () => {
    const view = await unlessMissing(client.get<unknown>(route))
    const verdict = condition(view)
    printReason(view, verdict)
    return { verdict, view }
  })
  return { verdict }
}

type WaitReasons = Partial<Record<'state' | 'reason' | 'frozen' | 'waitsFor', string>> &
  Pick<GroupView, 'rolledBack'> &
  Pick<DeploymentView, 'delivery'> & { readonly held?: unknown }

/**
 * Returns a function that prints why the condition is not met: the resource's reason, or a freeze. It skips repeats.
 */
function createReasonPrinter({ io, settings }: Session, target: string) {
  let printed = ''
  return (view: unknown, verdict: ConditionState): void => {
    if (settings.isOn('quiet')) return
    const { state, reason, frozen, rolledBack, waitsFor, held, delivery } = (view ?? {}) as WaitReasons
    // A deployment's `held` is a string. A group's is a list.
    const ordered = typeof held === 'string' ? held : waitsFor && `waiting for ${waitsFor}`
    const instead = verdict === 'never' ? ' Wait with --for=committed.' : ''
    const unwatched = state === 'committed' ? `${delivery?.unwatched ?? ''}${instead}` : undefined
    const own =
      frozen ?? ordered ?? unwatched ?? (rolledBack === undefined ? reason : rolledBackText(rolledBack))
    const shouldPrint =
      verdict === 'holds' ? (rolledBack ?? unwatched) !== undefined : own !== undefined || verdict === 'never'
    const text = shouldPrint ? [state && displayName(state), own].filter(Boolean).join(': ') : ''
    if (text !== '' && text !== printed) io.note(`${target} ${text}`)
    printed = text
  }
}

/** Polls until the condition holds, can no longer hold, or times out. */
async function poll(
  session: Session,
  target: string,
  condition: string,
  check: () => Promise<{ readonly verdict: ConditionState; readonly view: unknown }>,
): Promise<'holds' | 'never'> {
  const isTimedOut = createTimeoutCheck(session.timeoutMs)
  for (;;) {
    const { verdict, view } = await check()
    if (verdict !== 'not-yet') return verdict
    if (isTimedOut(view as Parameters<typeof isTimedOut>[0])) {
      const { needsPerson } = (view ?? {}) as Partial<UpgradeView>
      const help = `A manual action is required, so a longer timeout does not help. Run \`konor rollout status ${target}\`.`
      throw new KonorError(
        'KONOR_CLI_TIMED_OUT',
        `${target} is not ${condition} yet`,
        needsPerson ? { help } : {},
      )
    }
    await sleep(POLL_MS)
  }
}
