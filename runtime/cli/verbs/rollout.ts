import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { RolloutAction } from '../../control/writes.ts'
import type { JobView } from '../../control/views.ts'
import { jsonBody } from '../client/client.ts'
import { followDeployment } from '../follow-deployment.ts'
import { finishWrite, refuseThrough } from '../follow-job.ts'
import { followRollout } from '../follow-rollout.ts'
import { followUpgrade, offerNamed, steerUpgrade } from '../follow-upgrade.ts'
import { refuseDegraded, watchRetry } from '../node-answers.ts'
import { openSession, type Session } from '../session.ts'
import { deployments } from '../things/deployments.ts'
import { teach } from '../verb.ts'
import { skippedBakeWarning } from '../output/skipped-bake.ts'
import { watchUndo } from '../output/tell-undo.ts'

const ACTIONS: Readonly<Record<RolloutAction, string>> = {
  pause: 'stop here: no further node gets the candidate',
  resume: 'go on with a paused rollout',
  promote: 'let it go on where its policy waits for a person, or skip the rest of a bake',
  abort: 'give up: nodes go back to what is committed',
  retry: 'try again what was rejected, quarantined or held back',
}

const GROUP_OR_PATH = 'its name, the path of a deployment, or offer/NAME'

interface SteerOptions {
  readonly wait?: boolean
  readonly plan?: string
  readonly to?: string
  readonly policy?: string
  readonly wave?: number
}

export function declareRollout(program: Command): void {
  const rollout = program
    .command('rollout')
    .summary('watch and steer the rollout of a group, a deployment, or the upgrade of an offer')
  rollout.description(
    'Controls never wait behind the rollout that they control. A name with a first slash is the path of a deployment; offer/NAME is the upgrade of that offer.',
  )
  declareStatus(rollout)
  declareStart(rollout)
  for (const [action, summary] of Object.entries(ACTIONS))
    declareAction(rollout, action as RolloutAction, summary)
  declareUndo(rollout)
  declareKeep(rollout)
  teach(rollout, {
    examples: [['konor rollout status payments-prod', 'follow it to its end']],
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
    .summary('follow the rollout to its end; exit 8 when the newest change did not stay')
    .description(
      'Follows the rollout to its end; exit 8 when the newest change did not stay. Of a deployment whose plan waits at the gate it shows that plan, and ends with 1.',
    )
    .argument('<group>', GROUP_OR_PATH)
    .option('--no-follow', 'say how it is now, and end')
    .option('--watch', 'follow it as a tree of its waves and nodes')
    .action(async (group: string, options: StatusOptions, command: Command) => {
      const session = await openSession(command)
      const offer = offerNamed(group)
      if (offer !== undefined) return followUpgrade(session, offer, options.follow || options.watch === true)
      if (isDeployment(group))
        return followDeployment(session, session.client(), group, options.follow || options.watch === true)
      await followRollout(session, session.client(), group, options)
    })
  teach(status, {
    examples: [
      ['konor rollout status payments-prod', 'follow it'],
      ['konor rollout status payments-prod --watch', 'its waves and nodes'],
      ['konor rollout status /shop/orders-db', 'a deployment, and what its plan would lose'],
      ['konor rollout status offer/postgres', 'the waves of an upgrade, and who is behind'],
      ['konor rollout status payments-prod --no-follow -o json', 'how it is now, as data'],
    ],
    next: 'konor rollout undo GROUP goes back to the revision before.',
  })
}

function declareStart(rollout: Command): void {
  const start = rollout
    .command('start')
    .summary("bring an offer's newest version to its deployments, in waves")
    .argument('<offer>', 'offer/NAME')
    .option('--policy <name>', 'a gradual policy; default: that of the offer, or of its last upgrade')
    .option('--wait', 'follow it until it ends, or waits for a person')
    .action(async (name: string, options: SteerOptions, command: Command) =>
      steerUpgrade(await openSession(command), offerNamed(name) ?? name, 'start', options),
    )
  teach(start, {
    examples: [['konor rollout start offer/postgres --policy careful', 'upgrade its deployments']],
    next: 'konor rollout status offer/NAME.',
  })
}

function declareAction(rollout: Command, action: RolloutAction, summary: string): void {
  const verb = rollout
    .command(action)
    .summary(summary)
    .argument(
      '<group>',
      action === 'pause' || action === 'resume' ? 'its name, or offer/NAME' : GROUP_OR_PATH,
    )
    .option('--wait', 'follow the job to its end')
    .action(async (group: string, options: SteerOptions, command: Command) => {
      const session = await openSession(command)
      const offer = offerNamed(group)
      if (offer !== undefined) return steerUpgrade(session, offer, action, options)
      if (isDeployment(group)) return steerDeployment(session, group, action, options)
      if (options.plan !== undefined)
        throw new KonorError(
          'KONOR_CLI_USAGE',
          `--plan names the plan of a deployment, and ${group} is no path`,
        )
      const client = session.client()
      const isRetried = action === 'retry' && options.wait === true
      const answers = isRetried ? await watchRetry(session, client, group) : undefined
      const warning = action === 'promote' ? await skippedBakeWarning(client, group) : undefined
      const job = await client.write<JobView>(
        'POST',
        `/api/v1/groups/${encodeURIComponent(group)}/rollout/${action}`,
        options.wave === undefined ? {} : { body: jsonBody({ wave: options.wave }) },
      )
      if (warning !== undefined) session.io.note(warning)
      // An abort is meant to make its job fail.
      const fine = action === 'abort' ? 'any-end' : 'success'
      const ended = await finishWrite(session, client, job, options, fine)
      await answers?.(ended)
      if (action === 'abort') refuseThrough(ended)
    })
  if (action === 'promote')
    verb
      .option('--plan <digest>', 'of a deployment: refuse unless this is the plan at the gate')
      .option('--wave <number>', 'refuse unless the rollout is at this wave', text =>
        positiveInteger('--wave', 'a wave number', text),
      )
  teach(verb, {
    examples: [[`konor rollout ${action} payments-prod`, summary]],
    next: 'konor rollout status GROUP.',
  })
}

function declareUndo(rollout: Command): void {
  const undo = rollout
    .command('undo')
    .summary('roll back, as a new revision with the old pins')
    .description(
      'Goes back to what the group had before. Said twice, the second takes the first back, as with kubectl: --to goes further back.',
    )
    .argument('<group>', GROUP_OR_PATH)
    .option('--to <revision>', 'the revision to restore; the one before, unless given')
    .option('--wait', 'follow the job to its end')
    .action(async (group: string, options: SteerOptions, command: Command) => {
      const session = await openSession(command)
      const offer = offerNamed(group)
      if (offer !== undefined) return steerUpgrade(session, offer, 'undo', options)
      if (isDeployment(group)) return steerDeployment(session, group, 'undo', options)
      const client = session.client()
      const tell = options.to === undefined ? await watchUndo(session, client, group) : undefined
      const body = jsonBody(
        options.to === undefined ? {} : { to: positiveInteger('--to', 'a revision', options.to) },
      )
      const job = await client.write<JobView>(
        'POST',
        `/api/v1/groups/${encodeURIComponent(group)}/rollback`,
        { body },
      )
      await finishWrite(session, client, job, options)
      await tell?.(job)
      if (options.wait === true) await refuseDegraded(client, group)
    })
  teach(undo, {
    examples: [
      ['konor rollout undo payments-prod --wait', 'one step back'],
      ['konor rollout undo payments-prod --to 12', 'to what revision 12 had'],
    ],
    next: 'konor describe group GROUP shows what is held back until somebody touches it.',
  })
}

function declareKeep(rollout: Command): void {
  const keep = rollout
    .command('keep')
    .summary('after a rollback, declare the running version as the head')
    .description(
      'Declares the versions that the group runs as the heads of its held paths. The rejected values stay in the history. No process receives other values.',
    )
    .argument('<group>', 'the name of a group')
    .option('--wait', 'follow the job to its end')
    .action(async (group: string, options: SteerOptions, command: Command) => {
      if (group.includes('/'))
        throw new KonorError('KONOR_CLI_USAGE', `keep takes the name of a group, not ${group}`)
      const session = await openSession(command)
      const client = session.client()
      const job = await client.write<JobView>(
        'POST',
        `/api/v1/groups/${encodeURIComponent(group)}/rollout/keep`,
      )
      await finishWrite(session, client, job, options)
    })
  teach(keep, {
    examples: [['konor rollout keep payments-prod --wait', 'discard the change that was rolled back']],
    next: 'konor config history PATH shows the versions.',
  })
}

/** No name of a group has a slash. */
function isDeployment(name: string): boolean {
  return name.startsWith('/')
}

async function steerDeployment(
  session: Session,
  path: string,
  action: RolloutAction | 'undo',
  options: SteerOptions,
): Promise<void> {
  if (action === 'pause' || action === 'resume')
    throw new KonorError(
      'KONOR_CLI_USAGE',
      `${action} takes a group; a deployment has promote, abort, retry and undo`,
    )
  if (options.wave !== undefined)
    throw new KonorError('KONOR_CLI_USAGE', '--wave: a deployment has no waves. Use --plan instead')
  if (options.to !== undefined)
    throw new KonorError(
      'KONOR_CLI_USAGE',
      '--to: a deployment goes back to the order before, and no further',
    )
  const client = session.client()
  const route = `${deployments.route(path)}/${action === 'undo' ? 'rollback' : `rollout/${action}`}`
  const job = await client.write<JobView>('POST', route, { body: jsonBody({ plan: options.plan }) })
  const ended = await finishWrite(session, client, job, options, action === 'abort' ? 'any-end' : 'success')
  if (action === 'abort') refuseThrough(ended)
}

function positiveInteger(flag: string, what: string, text: string): number {
  const number = Number(text)
  if (Number.isSafeInteger(number) && number > 0) return number
  throw new KonorError('KONOR_CLI_USAGE', `${flag}: expected ${what}, got ${JSON.stringify(text)}`)
}
