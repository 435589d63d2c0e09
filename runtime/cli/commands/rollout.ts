import type { RolloutAction } from '../../core/contract/writes.ts'
import type { JobView } from '../../core/contract/views.ts'
import { followDeployment } from '../follow-deployment.ts'
import { finishWrite, refuseIfSucceeded, submitJob } from '../follow-job.ts'
import { followRollout } from '../follow-rollout.ts'
import { followUpgrade, offerNamed, controlUpgrade } from '../follow-upgrade.ts'
import { refuseDegraded, watchRetry } from '../node-responses.ts'
import type { Session } from '../session.ts'
import { deployments } from '../resources/deployments.ts'
import { promoteGroup, type PromoteOptions } from '../promote-waves.ts'
import { watchUndo } from '../output/report-undo.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError, positiveInteger } from '../arguments.ts'
import { groupRoute } from '../client/routes.ts'
import { printWarnings } from '../cli-io.ts'
import { previewRollback } from '../preview-undo.ts'

const ACTIONS: Readonly<Record<RolloutAction, string>> = {
  pause: 'pause a rollout, so that no more nodes get the candidate',
  resume: 'resume a paused rollout',
  promote: 'advance a rollout that waits for a promotion, a bake or a window',
  abort: 'abort a rollout and roll back to the committed revision',
  retry: 'retry a revision that was rejected, quarantined or held',
}

const GROUP_OR_PATH = 'group name, deployment path, or offer/NAME'

interface ControlOptions extends Pick<PromoteOptions, 'all'> {
  readonly dryRun?: boolean
  readonly wait?: boolean
  readonly plan?: string
  readonly to?: string
  readonly policy?: string
  readonly wave?: number
  readonly revision?: number
  readonly ignoreRequests?: true
}

export function declareRollout(program: CliCommand): void {
  const rollout = program
    .command('rollout')
    .summary('manage rollouts, deployment operations and offer upgrades')
    .description(
      'Manage the rollout of a group (NAME), the operation of a deployment (/PATH), or the upgrade of an offer (offer/NAME). These commands are never queued behind the rollout that they control.',
    )
    .example('konor rollout status payments-prod', 'Follow a rollout until it finishes')
    .next('konor describe group GROUP shows each node.')
  declareStatus(rollout)
  declareStart(rollout)
  for (const [action, summary] of Object.entries(ACTIONS))
    declareAction(rollout, action as RolloutAction, summary)
  declareUndo(rollout)
  declareKeep(rollout)
  declareSkipWait(rollout)
}

interface StatusOptions {
  readonly follow: boolean
  readonly watch?: boolean
}

function declareStatus(rollout: CliCommand): void {
  rollout
    .command('status')
    .summary('follow a rollout until it finishes')
    .description(
      "Follow a rollout until it finishes. The command exits with code 8 if the latest change failed or was rolled back, or if the group is degraded or failing. If a deployment's plan needs approval, it prints the plan and exits with code 1.",
    )
    .argument('<group>', GROUP_OR_PATH)
    .option('--no-follow', 'print the current status and exit')
    .option('--watch', 'show progress as a tree of waves and nodes')
    .example('konor rollout status payments-prod', 'Follow the rollout of a group')
    .example('konor rollout status payments-prod --watch', 'Show the status of each node')
    .example('konor rollout status /shop/orders-db', 'Follow a deployment and review its destructive changes')
    .example('konor rollout status offer/postgres', 'Follow the waves of an offer upgrade')
    .example('konor rollout status payments-prod --no-follow -o json', 'Print the current status as JSON')
    .next('konor job undo ID undoes a bad change in every group.')
    .run(async (session, group: string, options: StatusOptions) => {
      const offer = offerNamed(group)
      if (offer !== undefined) return followUpgrade(session, offer, options.follow || options.watch === true)
      if (isDeployment(group))
        return followDeployment(session, session.client(), group, options.follow || options.watch === true)
      await followRollout(session, session.client(), group, options)
    })
}

function declareStart(rollout: CliCommand): void {
  rollout
    .command('start')
    .summary("upgrade an offer's deployments to its latest version, in waves")
    .argument('<offer>', 'offer/NAME')
    .option(
      '--policy <name>',
      "gradual policy to use (default: the offer's policy, or that of its last upgrade)",
    )
    .option('--wait', 'wait until the upgrade finishes or needs a manual action')
    .example('konor rollout start offer/postgres --policy careful', 'Upgrade all postgres deployments')
    .next('konor rollout status offer/NAME.')
    .run((session, name: string, options: ControlOptions) =>
      controlUpgrade(session, offerNamed(name) ?? name, 'start', options),
    )
}

function declareAction(rollout: CliCommand, action: RolloutAction, summary: string): void {
  const subcommand = rollout
    .command(action)
    .summary(summary)
    .argument(
      '<group>',
      action === 'pause' || action === 'resume' ? 'group name or offer/NAME' : GROUP_OR_PATH,
    )
    .option('--wait', 'wait for the job to finish')
    .example(`konor rollout ${action} payments-prod`, summary)
    .next('konor rollout status GROUP.')
    .run(async (session, group: string, options: ControlOptions) => {
      const offer = offerNamed(group)
      const { ignoreRequests, all, revision, wave } = options
      const flag = (ignoreRequests && '--ignore-requests') ?? (all && '--all') ?? (revision && '--revision')
      if (flag && (offer !== undefined || isDeployment(group)))
        throw usageError(`${flag} requires a group name, got ${group}`)
      if (all && wave !== undefined) throw usageError('--all and --wave cannot be combined')
      if (offer !== undefined) return controlUpgrade(session, offer, action, options)
      if (isDeployment(group)) return controlDeployment(session, group, action, options)
      if (options.plan !== undefined)
        throw usageError(`--plan applies only to a deployment, and ${group} is not a deployment path`)
      if (action === 'promote') return promoteGroup(session, group, options)
      const client = session.client()
      const isRetried = action === 'retry' && options.wait === true
      const awaitNodes = isRetried ? await watchRetry(session, client, group) : undefined
      const route = `${groupRoute(group)}/rollout/${action}`
      const job = options.ignoreRequests
        ? await client.write<JobView>('POST', route, { query: { ignoreRequests: true } })
        : await client.post<JobView>(route)
      // An abort is expected to make its job fail.
      const acceptedOutcome = action === 'abort' ? 'any-end' : 'success'
      const ended = await finishWrite(session, client, job, options, acceptedOutcome)
      await awaitNodes?.(ended)
      if (action === 'abort') refuseIfSucceeded(ended)
    })
  if (action === 'retry')
    subcommand
      .option('--ignore-requests', 'deliver a change whose failed requests are intended, and keep its waves')
      .example('konor rollout retry shop-prod --ignore-requests', 'Roll out a maintenance page')
  if (action === 'promote')
    subcommand
      .option('--plan <digest>', "approve a deployment's plan only if it has this digest")
      .option('--wave <number>', 'promote only if the rollout is at this wave', text =>
        positiveInteger('--wave', text, 'a wave number'),
      )
      .option('--revision <number>', 'promote only if the group rolls out this revision', text =>
        positiveInteger('--revision', text, 'a revision'),
      )
      .option('--all', 'promote each remaining wave once its nodes have applied the change')
      .example('konor rollout promote payments-prod --all', 'Deliver a fix wave by wave, without bakes')
}

function declareUndo(rollout: CliCommand): void {
  rollout
    .command('undo')
    .summary('roll back to an earlier revision')
    .description(
      'Roll back one group to an earlier revision. To undo a change in every group and in its ConfigSets, use `konor job undo ID` instead. During a rollout, this command only stops the candidate, and names the revision that still runs. Otherwise the rollback is a new revision with the earlier content. As with kubectl, a second undo reverts the first. Use --to for an older revision. After an automatic rollback it needs --to, because it would revert the last good change.',
    )
    .argument('<group>', GROUP_OR_PATH)
    .option('--to <revision>', 'revision to restore (default: the previous revision)')
    .option('--wait', 'wait for the job to finish')
    .option('--dry-run', 'print the change of a group without making it')
    .example('konor rollout undo payments-prod --wait', 'Roll back to the previous revision')
    .example('konor rollout undo payments-prod --to 12', 'Restore revision 12')
    .next(
      'The ConfigSet keeps the newer values. To discard them, run konor job undo ID with the job that set them.',
    )
    .run(async (session, group: string, options: ControlOptions) => {
      const offer = offerNamed(group)
      if (options.dryRun === true && (offer !== undefined || isDeployment(group)))
        throw usageError(`--dry-run requires a group name, got ${group}`)
      if (offer !== undefined) return controlUpgrade(session, offer, 'undo', options)
      if (isDeployment(group)) return controlDeployment(session, group, 'undo', options)
      const client = session.client()
      const to = options.to === undefined ? undefined : positiveInteger('--to', options.to, 'a revision')
      if (options.dryRun === true) return previewRollback(session, group, to)
      const report = options.to === undefined ? await watchUndo(session, client, group) : undefined
      const job = await client.post<JobView>(`${groupRoute(group)}/rollback`, { to })
      printWarnings(session.io, job)
      await finishWrite(session, client, job, options)
      await report?.(job)
      if (options.wait === true) await refuseDegraded(client, group)
    })
}

function declareKeep(rollout: CliCommand): void {
  rollout
    .command('keep')
    .summary('discard a rolled-back change and keep the running version')
    .description(
      'Discard a rolled-back change. The running values become the newest version of each held ConfigSet. The rejected values remain in the history. No values change for any process.',
    )
    .argument('<group>', 'group name')
    .option('--wait', 'wait for the job to finish')
    .example('konor rollout keep payments-prod --wait', 'Discard the change that was rolled back')
    .next('konor config history PATH shows the versions.')
    .run(async (session, group: string, options: ControlOptions) => {
      if (group.includes('/')) throw usageError(`keep requires a group name, got ${group}`)
      await submitJob(session, `${groupRoute(group)}/rollout/keep`, undefined, options)
    })
}

function declareSkipWait(rollout: CliCommand): void {
  rollout
    .command('skip-wait')
    .summary('start a change that is waiting for upstream groups')
    .description(
      "Start a change that is waiting for the groups in spec.after, or for their soak time. The group's policy and a freeze still apply. The audit log records the skip.",
    )
    .argument('<group>', 'group name')
    .option('--retry', 'roll out a change that an upstream group stopped')
    .option('--wait', 'wait for the job to finish')
    .example('konor rollout skip-wait shop-prod --wait', 'Skip the rest of the soak in staging')
    .example('konor rollout skip-wait shop-prod --retry', 'Deliver a fix although staging is degraded')
    .next('konor rollout status GROUP.')
    .run(async (session, group: string, options: ControlOptions & { readonly retry?: true }) => {
      await submitJob(session, `${groupRoute(group)}/rollout/skip-wait`, { retry: options.retry }, options)
    })
}

/** Group names never contain a slash. */
function isDeployment(name: string): boolean {
  return name.startsWith('/')
}

async function controlDeployment(
  session: Session,
  path: string,
  action: RolloutAction | 'undo',
  options: ControlOptions,
): Promise<void> {
  if (action === 'pause' || action === 'resume')
    throw usageError(`${action} does not apply to a deployment: use promote, abort, retry or undo`)
  if (options.wave !== undefined) throw usageError('--wave: a deployment has no waves. Use --plan instead')
  if (options.to !== undefined)
    throw usageError(
      '--to does not apply to a deployment, which can roll back only to its previous configuration',
    )
  const route = `${deployments.route(path)}/${action === 'undo' ? 'rollback' : `rollout/${action}`}`
  const ended = await submitJob(
    session,
    route,
    { plan: options.plan },
    options,
    action === 'abort' ? 'any-end' : 'success',
  )
  if (action === 'abort') refuseIfSucceeded(ended)
}
