import { isCountingRequests } from '../../core/contract/bake-phases.ts'
import { hasLostNodes } from '../../core/contract/cause.ts'
import type { GroupView, RolloutView, WaveView } from '../../core/contract/views.ts'
import { countedNodes, revisionProgressOf } from '../../core/kinds/group/revision-progress.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import type { CliIo } from '../cli-io.ts'
import type { Client } from '../client/client.ts'
import { type AwaitedNodes, awaitedNodes, timeOfDay } from './waiting-text.ts'

/** Large rollouts poll the node list less often: this many milliseconds apart per 100 nodes. */
const READ_MS_PER_100_NODES = 100
/** Failure rates change every five seconds. Within one phase, a log gets them only this often. */
const RATES_EVERY_MS = 60_000
/** A longer wait for the same nodes also prints its cause and a command. */
const ROUTINE_WAIT_MS = 30_000

/** Shows the progress of rollouts, one line per wave. A terminal updates the line, and a log gets each change. */
export class RolloutProgress {
  readonly #io: Pick<CliIo, 'note' | 'frame' | 'watched'>
  readonly #client: Pick<Client, 'get' | 'list'>
  readonly #hasGroupNames: boolean
  readonly #rollouts = new Map<string, RolloutView | undefined>()
  readonly #awaited = new Map<string, AwaitedNodes & { readonly sinceMs: number }>()
  readonly #loggedRates = new Map<string, { readonly phase: string; readonly atMs: number }>()
  #readAtMs = nodeClock.monotonicMs()
  #printed: ReadonlySet<string> = new Set()

  /** @param hasGroupNames starts each line with its group, for a job that has several */
  constructor(
    io: Pick<CliIo, 'note' | 'frame' | 'watched'>,
    client: Pick<Client, 'get' | 'list'>,
    hasGroupNames = false,
  ) {
    this.#io = io
    this.#client = client
    this.#hasGroupNames = hasGroupNames
  }

  /** Shows the status lines, followed by one line for each group. */
  async show(groups: readonly GroupView[], status: readonly string[] = []): Promise<void> {
    await this.#readNodes(groups)
    for (const group of groups) this.#trackWave(group)
    const lines = [
      ...status,
      ...groups.map(group => this.#labeled(group.name, progressText(group, this.#awaited.get(group.name)))),
    ]
    if (this.#io.watched)
      return this.#io.frame([
        ...lines,
        ...groups.flatMap(({ name, rollout }) =>
          rollout?.requestFinding === undefined ? [] : this.#labeled(name, rollout.requestFinding),
        ),
      ])
    for (const line of lines) if (!this.#printed.has(line)) this.#io.note(line)
    this.#printed = new Set(lines)
    for (const group of groups) this.logRates(group)
  }

  /** Prints the failure rates of a bake, unless it did so recently. */
  logRates({ name, rollout }: GroupView): void {
    if (rollout?.requestFinding === undefined || !(isCountingRequests(rollout.phase) || rollout.needsPerson))
      return
    const phase = `${rollout.revision} ${rollout.wave?.index} ${rollout.phase.split('.')[0]}`
    const [last, atMs] = [this.#loggedRates.get(name), nodeClock.monotonicMs()]
    if (last?.phase === phase && atMs - last.atMs < RATES_EVERY_MS) return
    this.#loggedRates.set(name, { phase, atMs })
    this.#io.note(this.#labeled(name, rollout.requestFinding))
  }

  /** Prints the last wave of a group as complete if that revision was committed. */
  commit(name: string, revision: number | null | undefined): void {
    const last = this.#rollouts.get(name)
    if (last?.wave === undefined || last.revision !== revision) return
    this.#rollouts.delete(name)
    this.#printComplete(name, last.wave)
    this.#printUnseen(name, last.wave.index + 1, last.wave.of)
  }

  #trackWave({ name, rollout }: GroupView): void {
    const last = this.#rollouts.get(name)
    if (rollout?.wave === undefined) return
    this.#rollouts.set(name, rollout)
    if (
      last?.wave !== undefined &&
      last.revision === rollout.revision &&
      last.wave.index < rollout.wave.index
    ) {
      this.#printComplete(name, last.wave)
      this.#printUnseen(name, last.wave.index + 1, rollout.wave.index - 1)
    } else if (last?.revision !== rollout.revision) this.#printUnseen(name, 1, rollout.wave.index - 1)
  }

  /** Accounts for the waves that no poll saw. */
  #printUnseen(name: string, from: number, to: number): void {
    if (from > to) return
    const waves = from === to ? `wave ${from}` : `waves ${from} to ${to}`
    this.#io.note(this.#labeled(name, `${waves}  already complete, or had no further node`))
  }

  /** Omits the counts, because the last poll of a wave can be older than its last acknowledgement. */
  #printComplete(name: string, wave: WaveView): void {
    const nodes = `${wave.nodes} ${wave.nodes === 1 ? 'node' : 'nodes'}`
    this.#io.note(this.#labeled(name, `${waveLabel(wave)}  complete (${nodes})`))
  }

  async #readNodes(groups: readonly GroupView[]): Promise<void> {
    const nodes = groups.reduce((sum, { counts }) => sum + counts.nodes + 1, 0)
    if (nodeClock.monotonicMs() - this.#readAtMs < Math.floor(nodes / 100) * READ_MS_PER_100_NODES) return
    await Promise.all(
      groups.map(async group => this.#setAwaited(group.name, await awaitedNodes(this.#client, group))),
    )
    this.#readAtMs = nodeClock.monotonicMs()
  }

  #setAwaited(group: string, { names, isRoutine }: AwaitedNodes): void {
    const [last, nowMs] = [this.#awaited.get(group), nodeClock.monotonicMs()]
    const sinceMs = last?.names === names ? last.sinceMs : nowMs
    this.#awaited.set(group, { names, sinceMs, isRoutine: isRoutine && nowMs - sinceMs < ROUTINE_WAIT_MS })
  }

  #labeled(name: string, line: string): string {
    return this.#hasGroupNames ? `${name}  ${line}` : line
  }
}

/** Returns a line such as `wave 2/3  delivered 10/10  applied 8/10  waiting for web-4, web-7`. */
export function progressText(group: GroupView, awaited?: AwaitedNodes): string {
  const { rollout, state, reason, frozen } = group
  if (rollout === undefined) return [state, reason ?? frozen].filter(Boolean).join(': ')
  const isPaused = state === 'paused'
  const why = rollout.reason ?? reason
  const isRoutine =
    awaited?.isRoutine === true &&
    rollout.needsPerson !== true &&
    !isPaused &&
    !hasLostNodes(rollout.waitCause)
  // While healthy nodes are still working, `waitsFor` only repeats the counts.
  const waitsFor = isRoutine ? undefined : rollout.waitsFor
  const until =
    isRoutine || rollout.deadlineAt === undefined ? undefined : `(until ${timeOfDay(rollout.deadlineAt)})`
  return [
    ...countsOf(group, rollout),
    isPaused ? ['paused', why].filter(Boolean).join(': ') : why,
    awaited?.names && `waiting for ${awaited.names}`,
    [waitsFor === why ? undefined : waitsFor, until].filter(Boolean).join(' '),
  ]
    .filter(Boolean)
    .join('  ')
}

/** Omits `applied` if no process reads the group, because nothing acknowledges then. */
function countsOf(group: GroupView, { revision, wave, counts }: RolloutView): readonly string[] {
  const spread = revisionProgressOf(group)
  const nodes = wave?.nodes ?? countedNodes(group.counts)
  const applied = wave === undefined ? `${spread.done}/${spread.of}` : `${wave.applied}/${nodes}`
  const failed = wave?.failed ?? counts['rejected'] ?? 0
  return [
    wave === undefined ? revisionLabel(group, revision) : waveLabel(wave),
    `delivered ${wave?.has ?? counts['has'] ?? spread.done}/${nodes}`,
    ...(spread.words === 'applied' ? [`applied ${applied}`] : []),
    ...(failed > 0 ? [`failed ${failed}`] : []),
  ]
}

function revisionLabel({ committed }: GroupView, revision: number): string {
  const restores = committed?.revision === revision ? committed.restores : undefined
  return `revision ${revision}${restores === undefined ? '' : ` (rollback to ${restores})`}`
}

/** A custom policy can start more waves than it announced. */
function waveLabel({ index, of }: WaveView): string {
  return index > of ? `wave ${index}` : `wave ${index}/${of}`
}
