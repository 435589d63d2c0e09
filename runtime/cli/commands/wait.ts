import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { patientClient } from '../client/client.ts'
import { unlessMissing } from '../../client/remote-error.ts'
import { conditionOf, type ConditionState } from '../condition.ts'
import { ExitWith } from '../run-program.ts'
import type { DeploymentView } from '../../core/contract/deployment-views.ts'
import type { UpgradeView } from '../../core/contract/upgrade-views.ts'
import type { GroupView } from '../../core/contract/views.ts'
import { wentBackText } from '../output/held-text.ts'
import { createPatience } from '../patience.ts'
import { type ProgramParts, teach } from '../verb.ts'
import { openSession, type Session } from '../session.ts'
import { sleep } from '../sleep.ts'
import { tellOnInterrupt } from '../cli-io.ts'
import { takenBy, thingNamed } from '../resources/things.ts'
import { upgradeRoute } from '../follow-upgrade.ts'
import { displayName } from '../../core/contract/display-name.ts'

const POLL_MS = 200

export function declareWait(program: Command, { things }: ProgramParts): void {
  const verb = program
    .command('wait')
    .summary('wait for a resource to meet a condition')
    .description(
      'Wait for a resource to meet a condition. Exit code 0 means that the condition is met. Exit code 1 means that it can no longer be met, for example because the job failed. Exit code 7 means a timeout.',
    )
    .argument('<resource>', 'KIND/NAME, such as job/ID, group/NAME, node/NAME or deployment/PATH')
    .requiredOption(
      '--for <condition>',
      'a state (succeeded, steady, ready, operating, alive …), applied, revision=N, exists or deleted',
    )
    .action(async (thing: string, options: { readonly for: string }, command: Command) => {
      const session = await openSession(command)
      const slash = thing.indexOf('/')
      if (slash <= 0) throw new KonorError('KONOR_CLI_USAGE', `${JSON.stringify(thing)}: expected KIND/NAME`)
      const kind = thingNamed(thing.slice(0, slash), takenBy('wait', things))
      const condition = conditionOf(kind.singular, options.for)
      const name = thing.slice(slash + 1)
      // The states of an offer are those of its upgrade.
      const isOfUpgrade = kind.singular === 'offer' && !['exists', 'deleted'].includes(options.for)
      const route = isOfUpgrade ? upgradeRoute(name) : kind.route(name)
      const client = patientClient(session.client(), session.io, session.timeoutMs)
      const why = createWhy(session, thing)
      const stopTelling = tellOnInterrupt(
        session.io,
        `stopped waiting for ${thing}; any running change continues`,
      )
      const verdict = await poll(session, thing, options.for, async () => {
        const view = await unlessMissing(client.get<unknown>(route))
        const verdict = condition(view)
        why(view, verdict)
        return { verdict, view }
      }).finally(stopTelling)
      const names = [thing]
      const data = { thing, condition: options.for, holds: verdict === 'holds' }
      await session.print({
        data,
        names,
        text: () =>
          `${thing} ${verdict === 'holds' ? options.for : `cannot meet the condition ${options.for}`}\n`,
      })
      if (verdict === 'never') throw new ExitWith(1)
    })
  teach(verb, {
    examples: [
      ['konor wait job/01J… --for=succeeded --timeout 5m', 'Wait for a job in a pipeline'],
      ['konor wait group/payments-prod --for=revision=12', 'Wait until a group commits revision 12 or later'],
      ['konor wait deployment/shop/orders-db --for=ready', 'Wait until a deployment is ready'],
      ['konor wait offer/postgres --for=succeeded', 'Wait for an offer upgrade'],
      ['konor wait node/n7 --for=operating', 'Wait until a node has joined and synced'],
    ],
    next: 'konor describe KIND NAME shows why a condition is not met.',
  })
}

type Why = Partial<Record<'state' | 'reason' | 'frozen' | 'waitsFor', string>> &
  Pick<GroupView, 'wentBack'> &
  Pick<DeploymentView, 'delivery'> & { readonly held?: unknown }

/** Tells why something does not come true, each reason once: what it says of itself, and a freeze that holds it up. */
function createWhy({ io, settings }: Session, thing: string) {
  let told = ''
  return (view: unknown, verdict: ConditionState): void => {
    if (settings.isOn('quiet')) return
    const { state, reason, frozen, wentBack, waitsFor, held, delivery } = (view ?? {}) as Why
    // Of a deployment. The `held` of a group is a list.
    const ordered = typeof held === 'string' ? held : waitsFor && `waiting for ${waitsFor}`
    const instead = verdict === 'never' ? ' Wait with --for=committed.' : ''
    const unwatched = state === 'committed' ? `${delivery?.unwatched ?? ''}${instead}` : undefined
    const own = frozen ?? ordered ?? unwatched ?? (wentBack === undefined ? reason : wentBackText(wentBack))
    const isTold =
      verdict === 'holds' ? (wentBack ?? unwatched) !== undefined : own !== undefined || verdict === 'never'
    const text = isTold ? [state && displayName(state), own].filter(Boolean).join(': ') : ''
    if (text !== '' && text !== told) io.note(`${thing} ${text}`)
    told = text
  }
}

/** Asks until the condition holds, can no more hold, or the time is over. */
async function poll(
  session: Session,
  thing: string,
  condition: string,
  ask: () => Promise<{ readonly verdict: ConditionState; readonly view: unknown }>,
): Promise<'holds' | 'never'> {
  const isOver = createPatience(session.timeoutMs)
  for (;;) {
    const { verdict, view } = await ask()
    if (verdict !== 'not-yet') return verdict
    if (isOver(view as Parameters<typeof isOver>[0])) {
      const { needsPerson } = (view ?? {}) as Partial<UpgradeView>
      const help = `A manual action is required, so a longer timeout does not help. Run \`konor rollout status ${thing}\`.`
      throw new KonorError(
        'KONOR_CLI_TIMED_OUT',
        `${thing} is not ${condition} yet`,
        needsPerson ? { help } : {},
      )
    }
    await sleep(POLL_MS)
  }
}
