import { type CommandOptions, type CommandResult, reasonOf } from '../lib/ports/node/run-command.ts'
import { missingAttachment } from './attachments.ts'
import type { KontaSettings } from './settings.ts'
import { WORK_TIMEOUT_MS } from './images.ts'
import { hasExitedCleanly, isOurService, type ObservedContainer } from './observed-containers.ts'
import { type HealthWaitOptions, waitForStall } from './until-healthy.ts'

/** Matches the output of `docker compose up` when a dependency or a hook has failed. */
const UNHEALTHY_OUTPUT =
  /^dependency failed to start|^service ".*" didn't complete successfully|retained for inspection\)/m

/** Docker cannot start a container whose network was removed, even if a new one has the same name. */
const REMOVED_NETWORK = /network \S+ not found/
/** A second round recreates the services that share the network of a recreated one. */
const REPAIRS_MAX = 2

/** Runs Compose with a release's files. */
export type RunCompose = (args: readonly string[], options?: CommandOptions) => Promise<CommandResult>

/**
 * The stage at which a release failed.
 *
 * - `could-not-prepare`: its files, Compose file or images were unavailable, or its project is not ours. No running
 *   container was touched.
 * - `could-not-start`: containers were touched, and Docker failed for a possibly transient reason, such as a port in
 *   use.
 * - `unhealthy`: it started and did not become healthy. The release itself is at fault.
 */
type FailureCause = 'could-not-prepare' | 'could-not-start' | 'unhealthy'

export interface UpFailure {
  readonly problem: string
  readonly cause: FailureCause
  /** Whether it ran with images other than the release's recorded ones. */
  readonly hasOtherImages?: boolean
  /** Whether it only waits for the removal of another application. */
  readonly isWaiting?: boolean
}

interface StartOptions {
  readonly settings: Pick<KontaSettings, 'buildTimeoutMs' | 'jobTimeoutMs' | 'removeOrphans'>
  readonly isRestore?: boolean
}

/** Runs `docker compose up`, then recreates the services that it leaves without a network or a volume. */
export async function startServices(
  compose: RunCompose,
  waiting: HealthWaitOptions,
  { settings, isRestore = false }: StartOptions,
): Promise<UpFailure | undefined> {
  const { buildTimeoutMs, jobTimeoutMs = buildTimeoutMs, removeOrphans } = settings
  const up = async (...args: readonly string[]): Promise<UpFailure | undefined> => {
    const ended = new AbortController()
    const stalled = waitForStall(waiting, jobTimeoutMs, ended.signal)
    const result = await compose(['up', '--detach', '--quiet-pull', '--no-build', ...args], {
      timeoutMs: WORK_TIMEOUT_MS,
      stalled,
    })
    ended.abort()
    if (result.code === 0) return undefined
    const problem = reasonOf(result)
    const isUnhealthy = UNHEALTHY_OUTPUT.test(result.stderr) || problem.endsWith('deploy.job_timeout')
    return { problem, cause: isUnhealthy ? 'unhealthy' : 'could-not-start' }
  }
  const differenceOf = (one: ObservedContainer) =>
    one.isCutOff ? `is ${one.health}` : missingAttachment(waiting.traits[one.service]?.attached, one.attached)
  const upAll = () => up(...(removeOrphans ? ['--remove-orphans'] : []))
  let failure = await upAll()
  for (let repairs = 0; ; repairs++) {
    const isNetworkGone = REMOVED_NETWORK.test(failure?.problem ?? '')
    // The rollback repairs what a failed deployment leaves.
    if (failure !== undefined && !isNetworkGone && !isRestore) return failure
    const broken = (await waiting.listContainers())
      .filter(one => isOurService(one) && one.service in waiting.traits)
      .filter(
        one =>
          (isNetworkGone && one.status !== 'running') ||
          (!hasExitedCleanly(one) && differenceOf(one) !== undefined),
      )
    const [first] = broken
    if (first === undefined) return failure
    if (repairs === REPAIRS_MAX)
      return failure ?? { problem: `${first.service} ${differenceOf(first)}`, cause: 'could-not-start' }
    const recreate = ['--force-recreate', '--no-deps', ...new Set(broken.map(one => one.service))]
    // After a failure, the other services have yet to start, in the order of their dependencies.
    failure =
      failure === undefined
        ? await up(...recreate)
        : ((await up('--no-start', ...recreate)) ?? (await upAll()))
  }
}
