import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { RolloutAction } from '../../core/contract/writes.ts'
import type { JobView } from '../../core/contract/views.ts'
import { jsonBody } from '../client/client.ts'
import { followDeployment } from '../follow-deployment.ts'
import { finishWrite, refuseIfSucceeded } from '../follow-job.ts'
import { followRollout } from '../follow-rollout.ts'
import { followUpgrade, offerNamed, controlUpgrade } from '../follow-upgrade.ts'
import { refuseDegraded, watchRetry } from '../node-responses.ts'
import { openSession, type Session } from '../session.ts'
import { deployments } from '../resources/deployments.ts'
import { addExamples } from '../command-help.ts'
import { skippedBakeWarning } from '../output/skipped-bake.ts'
import { watchUndo } from '../output/report-undo.ts'

const ACTIONS: Readonly<Record<RolloutAction, string>> = {
  pause: 'pause a rollout, so that no more nodes get the candidate',
  resume: 'resume a paused rollout',
  promote: 'advance a rollout that waits for approval, or skip the rest of a bake',
  abort: 'abort a rollout and roll back to the committed revision',
  retry: 'retry a revision that was rejected, quarantined or held',
}

const GROUP_OR_PATH = 'group name, deployment path, or offer/NAME'

interface ControlOptions {
  readonly wait?: boolean
  readonly plan?: string
  readonly to?: string
  readonly policy?: string
  readonly wave?: number
}

export function declareRollout(program: Command): void {
  const rollout = program
    .command('rollout')
    .summary('manage rollouts, deployment operations and offer upgrades')
  rollout.description(
    'Manage the rollout of a group (NAME), the operation of a deployment (/PATH), or the upgrade of an offer (offer/NAME). These commands are never queued behind the rollout that they control.',
  )
  declareStatus(rollout)
  declareStart(rollout)
  for (const [action, summary] of Object.entries(ACTIONS))
    declareAction(rollout, action as RolloutAction, summary)
  declareUndo(rollout)
  declareKeep(rollout)
  declareSkipWait(rollout)
  addExamples(rollout, {
    examples: [['konor rollout status payments-prod', 'Follow a rollout until it finishes']],
    next: 'konor describe group GROUP shows each node.',
  })
}

interface StatusOptions {
  readonly follow: boolean
  readonly watch?: boolean
}

function declareStatus(rollout: Command): void {
  const status = rollout
    .command('status')
    .summary('follow a rollout until it finishes')
    .description(
      "Follow a rollout until it finishes. The command exits with code 8 if the latest change failed or was rolled back. If a deployment's plan needs approval, it prints the plan and exits with code 1.",
    )
    .argument('<group>', GROUP_OR_PATH)
    .option('--no-follow', 'print the current status and exit')
    .option('--watch', 'show progress as a tree of waves and nodes')
    .action(async (group: string, options: StatusOptions, command: Command) => {
      const session = await openSession(command)
      const offer = offerNamed(group)
      if (offer !== undefined) return followUpgrade(session, offer, options.follow || options.watch === true)
      if (isDeployment(group))
        return followDeployment(session, session.client(), group, options.follow || options.watch === true)
      await followRollout(session, session.client(), group, options)
    })
  addExamples(status, {
    examples: [
      ['konor rollout status payments-prod', 'Follow the rollout of a group'],
      ['konor rollout status payments-prod --watch', 'Show the status of each node'],
      ['konor rollout status /shop/orders-db', 'Follow a deployment and review its destructive changes'],
      ['konor rollout status offer/postgres', 'Follow the waves of an offer upgrade'],
      ['konor rollout status payments-prod --no-follow -o json', 'Print the current status as JSON'],
    ],
    next: 'konor rollout undo GROUP rolls back to the previous revision.',
  })
}

function declareStart(rollout: Command): void {
  const start = rollout
    .command('start')
    .summary("upgrade an offer's deployments to its latest version, in waves")
    .argument('<offer>', 'offer/NAME')
    .option(
      '--policy <name>',
      "gradual policy to use (default: the offer's policy, or that of its last upgrade)",
    )
    .option('--wait', 'wait until the upgrade finishes or needs a manual action')
    .action(async (name: string, options: ControlOptions, command: Command) =>
      controlUpgrade(await openSession(command), offerNamed(name) ?? name, 'start', options),
    )
  addExamples(start, {
    examples: [['konor rollout start offer/postgres --policy careful', 'Upgrade all postgres deployments']],
    next: 'konor rollout status offer/NAME.',
  })
}

function declareAction(rollout: Command, action: RolloutAction, summary: string): void {
  const subcommand = rollout
    .command(action)
    .summary(summary)
    .argument(
      '<group>',
      action === 'pause' || action === 'resume' ? 'group name or offer/NAME' : GROUP_OR_PATH,
    )
    .option('--wait', 'wait for the job to finish')
    .action(async (group: string, options: ControlOptions, command: Command) => {
      const session = await openSession(command)
      const offer = offerNamed(group)
      if (offer !== undefined) return controlUpgrade(session, offer, action, options)
      if (isDeployment(group)) return controlDeployment(session, group, action, options)
      if (options.plan !== undefined)
        throw new KonorError(
          'KONOR_CLI_USAGE',
          `--plan applies only to a deployment, and ${group} is not a deployment path`,
        )
      const client = session.client()
      const isRetried = action === 'retry' && options.wait === true
      const awaitNodes = isRetried ? await watchRetry(session, client, group) : undefined
      const warning = action === 'promote' ? await skippedBakeWarning(client, group) : undefined
      const job = await client.write<JobView>(
        'POST',
        `/api/v1/groups/${encodeURIComponent(group)}/rollout/${action}`,
        options.wave === undefined ? {} : { body: jsonBody({ wave: options.wave }) },
      )
      if (warning !== undefined) session.io.note(warning)
      // An abort is expected to make its job fail.
      const fine = action === 'abort' ? 'any-end' : 'success'
      const ended = await finishWrite(session, client, job, options, fine)
      await awaitNodes?.(ended)
      if (action === 'abort') refuseIfSucceeded(ended)
    })
  if (action === 'promote')
    subcommand
      .option('--plan <digest>', "approve a deployment's plan only if it has this digest")
      .option('--wave <number>', 'promote only if the rollout is at this wave', text =>
        positiveInteger('--wave', 'a wave number', text),
      )
  addExamples(subcommand, {
    examples: [[`konor rollout ${action} payments-prod`, summary]],
    next: 'konor rollout status GROUP.',
  })
}

function declareUndo(rollout: Command): void {
  const undo = rollout
    .command('undo')
    .summary('roll back to an earlier revision')
    .description(
      'Roll back to an earlier revision. The rollback is a new revision with the earlier content. As with kubectl, a second undo reverts the first. Use --to for an older revision. Do not run this after an automatic rollback: it would revert the last good change.',
    )
    .argument('<group>', GROUP_OR_PATH)
    .option('--to <revision>', 'revision to restore (default: the previous revision)')
    .option('--wait', 'wait for the job to finish')
    .action(async (group: string, options: ControlOptions, command: Command) => {
      const session = await openSession(command)
      const offer = offerNamed(group)
      if (offer !== undefined) return controlUpgrade(session, offer, 'undo', options)
      if (isDeployment(group)) return controlDeployment(session, group, 'undo', options)
      const client = session.client()
      const report = options.to === undefined ? await watchUndo(session, client, group) : undefined
      const body = jsonBody(
        options.to === undefined ? {} : { to: positiveInteger('--to', 'a revision', options.to) },
      )
      const job = await client.write<JobView>(
        'POST',
        `/api/v1/groups/${encodeURIComponent(group)}/rollback`,
        { body },
      )
      await finishWrite(session, client, job, options)
      await report?.(job)
      if (options.wait === true) await refuseDegraded(client, group)
    })
  addExamples(undo, {
    examples: [
      ['konor rollout undo payments-prod --wait', 'Roll back to the previous revision'],
      ['konor rollout undo payments-prod --to 12', 'Restore revision 12'],
    ],
    next: 'The ConfigSet keeps the newer values. To discard them, run konor rollout keep GROUP.',
  })
}

function declareKeep(rollout: Command): void {
  const keep = rollout
    .command('keep')
    .summary('discard a rolled-back change and keep the running version')
    .description(
      'Discard a rolled-back change. The running values become the newest version of each held ConfigSet. The rejected values remain in the history. No values change for any process.',
    )
    .argument('<group>', 'group name')
    .option('--wait', 'wait for the job to finish')
    .action(async (group: string, options: ControlOptions, command: Command) => {
      if (group.includes('/'))
        throw new KonorError('KONOR_CLI_USAGE', `keep requires a group name, got ${group}`)
      const session = await openSession(command)
      const client = session.client()
      const job = await client.write<JobView>(
        'POST',
        `/api/v1/groups/${encodeURIComponent(group)}/rollout/keep`,
      )
      await finishWrite(session, client, job, options)
    })
  addExamples(keep, {
    examples: [['konor rollout keep payments-prod --wait', 'Discard the change that was rolled back']],
    next: 'konor config history PATH shows the versions.',
  })
}

function declareSkipWait(rollout: Command): void {
  const skip = rollout
    .command('skip-wait')
    .summary('start a change that is waiting for upstream groups')
    .description(
      "Start a change that is waiting for the groups in spec.after, or for their soak time. The group's policy and a freeze still apply. The audit log records the skip.",
    )
    .argument('<group>', 'group name')
    .option('--retry', 'roll out a change that an upstream group stopped')
    .option('--wait', 'wait for the job to finish')
    .action(async (group: string, options: ControlOptions & { readonly retry?: true }, command: Command) => {
      const session = await openSession(command)
      const client = session.client()
      const route = `/api/v1/groups/${encodeURIComponent(group)}/rollout/skip-wait`
      const job = await client.write<JobView>('POST', route, { body: jsonBody({ retry: options.retry }) })
      await finishWrite(session, client, job, options)
    })
  addExamples(skip, {
    examples: [
      ['konor rollout skip-wait shop-prod --wait', 'Skip the rest of the soak in staging'],
      ['konor rollout skip-wait shop-prod --retry', 'Deliver an urgent fix although staging is degraded'],
    ],
    next: 'konor rollout status GROUP.',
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
    throw new KonorError(
      'KONOR_CLI_USAGE',
      `${action} does not apply to a deployment: use promote, abort, retry or undo`,
    )
  if (options.wave !== undefined)
    throw new KonorError('KONOR_CLI_USAGE', '--wave: a deployment has no waves. Use --plan instead')
  if (options.to !== undefined)
    throw new KonorError(
      'KONOR_CLI_USAGE',
      '--to does not apply to a deployment, which can roll back only to its previous configuration',
    )
  const client = session.client()
  const route = `${deployments.route(path)}/${action === 'undo' ? 'rollback' : `rollout/${action}`}`
  const job = await client.write<JobView>('POST', route, { body: jsonBody({ plan: options.plan }) })
  const ended = await finishWrite(session, client, job, options, action === 'abort' ? 'any-end' : 'success')
  if (action === 'abort') refuseIfSucceeded(ended)
}

function positiveInteger(flag: string, what: string, text: string): number {
  const number = Number(text)
  if (Number.isSafeInteger(number) && number > 0) return number
  throw new KonorError('KONOR_CLI_USAGE', `${flag}: expected ${what}, got ${JSON.stringify(text)}`)
}
