import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { UpgradeView } from '../core/contract/upgrade-views.ts'
import type { Column } from '../core/kinds/column.ts'
import { withInterruptHint } from './cli-io.ts'
import { retryingClient } from './client/client.ts'
import { titledTable, paragraphs } from './output/print.ts'
import { createTimeoutCheck } from './follow-timeout.ts'
import { ExitWith } from './run-program.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'
import { catalog } from './resources/deployments.ts'
import { displayName } from '../core/contract/display-name.ts'
import {
  OPEN_UPGRADE_STATES,
  type UpgradeAction,
  type UpgradeState,
  upgradeActionPath,
} from '../core/contract/upgrade-states.ts'
import { usageError } from './arguments.ts'

/** An upgrade advances at most once per second. */
const POLL_MS = 500

const waveColumns: readonly Column<UpgradeView['waves'][number] & { readonly wave: string }>[] = [
  { title: 'WAVE', cell: ({ wave }) => wave },
  { title: 'TARGET', cell: ({ reach }) => reach },
  { title: 'PLANNED', cell: ({ planned }) => planned },
  { title: 'STARTED', cell: ({ ordered }) => ordered },
  { title: 'UPGRADED', cell: ({ upgraded }) => upgraded },
  { title: 'FAILED', cell: ({ failed }) => failed },
]

const outdatedDeploymentColumns: readonly Column<UpgradeView['deployments'][number]>[] = [
  { title: 'PATH', cell: ({ path }) => path },
  { title: 'STATUS', cell: ({ is }) => displayName(is) },
  { title: 'REASON', cell: ({ reason }) => reason },
]

/** Returns the name in `offer/NAME`, or undefined for any other argument. */
export function offerNamed(argument: string): string | undefined {
  return /^offers?\/(.+)$/.exec(argument)?.[1]
}

export function upgradeRoute(offer: string): string {
  return `${catalog.route(offer)}/rollout`
}

interface ControlOptions {
  readonly wait?: boolean
  readonly policy?: string
  readonly wave?: number
  readonly plan?: string
  readonly to?: string
}

export async function controlUpgrade(
  session: Session,
  offer: string,
  action: UpgradeAction,
  { wait, policy, plan, to, wave }: ControlOptions,
): Promise<void> {
  if (plan !== undefined || to !== undefined) {
    const why =
      to === undefined
        ? '--plan applies only to a deployment'
        : '--to does not apply to an offer: each deployment rolls back to its previous version'
    throw usageError(why)
  }
  const route = `${catalog.route(offer)}/${upgradeActionPath(action)}`
  const view = await session.client().post<UpgradeView>(route, { policy, wave })
  if (wait === true && action !== 'pause')
    return followUpgrade(
      session,
      offer,
      true,
      action === 'abort' || action === 'undo' ? 'undone' : 'succeeded',
    )
  await session.print({ data: view, names: [`offer/${offer}`], text: () => `${headline(view)}\n` })
}

/**
 * Follows an upgrade until it finishes or needs a user, then prints it. Exits with 1 if it needs a user. Throws
 * `KONOR_CLI_ROLLOUT_FAILED` if its final state is not `wanted`.
 */
export async function followUpgrade(
  session: Session,
  offer: string,
  follow: boolean,
  wanted: UpgradeState = 'succeeded',
): Promise<void> {
  const first = await session.client().get<UpgradeView>(upgradeRoute(offer))
  const view = follow
    ? await withInterruptHint(
        session.io,
        `the upgrade continues; follow it with: konor rollout status offer/${offer}`,
        () => untilSettled(session, first),
      )
    : first
  await session.print({ data: view, names: [`offer/${offer}`], text: isWide => upgradeText(view, isWide) })
  if (OPEN_UPGRADE_STATES.includes(view.state)) {
    if (follow) throw new ExitWith(1)
  } else if (![wanted, 'none', 'committed'].includes(view.state))
    throw new KonorError(
      'KONOR_CLI_ROLLOUT_FAILED',
      `the upgrade of ${offer} to version ${view.version} ended in state ${displayName(view.state)}`,
      {
        help: `Run \`konor get deployments --uses ${offer} --behind\` to list the deployments that were not upgraded.`,
      },
    )
}

async function untilSettled(session: Session, first: UpgradeView): Promise<UpgradeView> {
  const { io, timeoutMs } = session
  const reads = retryingClient(session.client(), io, timeoutMs, true)
  const isTimedOut = createTimeoutCheck(timeoutMs)
  let [view, printed] = [first, '']
  while (OPEN_UPGRADE_STATES.includes(view.state) && !view.needsPerson) {
    const line = `${headline(view)} (${countsText(view)})`
    if (isTimedOut({ state: view.state })) throw new KonorError('KONOR_CLI_TIMED_OUT', line)
    if (line !== printed) io.note(line)
    printed = line
    await sleep(POLL_MS)
    view = await reads.get<UpgradeView>(upgradeRoute(first.offer))
  }
  return view
}

function headline({ offer, version, state, reason, until }: UpgradeView): string {
  const how = state === 'none' ? 'no upgrade' : displayName(state)
  return `offer/${offer} version ${version}, ${how}: ${reason}${until === undefined ? '' : ` until ${until}`}`
}

function countsText({ counts }: UpgradeView): string {
  const some = Object.entries(counts).filter(([, count]) => count > 0)
  return some.map(([is, count]) => `${count} ${displayName(is)}`).join(', ') || 'no deployments'
}

function upgradeText(view: UpgradeView, isWide: boolean): string {
  const { counts, deployments, policy } = view
  const waves = view.waves.map((one, index) => ({
    ...one,
    wave: `${index + 1}${index + 1 === view.wave ? ' *' : ''}`,
  }))
  const behind = Object.values(counts).reduce((sum, count) => sum + count) - counts.current - counts.upgraded
  const more = behind - deployments.length
  return paragraphs([
    `${headline(view)}\n${countsText(view)}\n`,
    titledTable(`Waves (policy ${policy})`, waves, waveColumns, isWide),
    titledTable('Not upgraded', deployments, outdatedDeploymentColumns, isWide),
    more > 0
      ? `${more} more not shown; list those that you can read with: konor get deployments --uses ${view.offer} --behind\n`
      : '',
  ])
}
