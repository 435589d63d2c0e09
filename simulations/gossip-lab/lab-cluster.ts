import type { ChildProgram } from '../kit/child-program.test.kit.ts'
import type { MemberViews } from './member-views.ts'

/** A cluster of real gossip processes, either ours or another implementation's. */
export interface LabCluster {
  readonly name: string
  readonly observations: MemberViews
  /** The live members, oldest first. */
  readonly members: readonly string[]
  /** Process IDs, for measuring CPU usage. */
  readonly pids: readonly number[]
  /** Output of processes that exited without being killed. Any entry invalidates the experiment. */
  readonly crashes: readonly string[]
  /** Starts a member that joins through existing ones. Resolves with its name once its process runs. */
  add(): Promise<string>
  /** Notifies `Sightings`, then kills a member. Returns the time of the kill. */
  kill(member: string): Promise<number>
  signal(member: string, signal: 'SIGSTOP' | 'SIGCONT'): void
  describe(): string
}

/** Appends to `crashes` if the process exits while `isExpected` is false. */
export function watchForCrash(process: ChildProgram, isExpected: () => boolean, crashes: string[]): void {
  const recordCrash = (): void => {
    if (!isExpected()) crashes.push(process.describe())
  }
  process.exited.then(recordCrash, recordCrash)
}

/** The driver's monotonic clock in milliseconds, used for all timings. */
export const nowMs = (): number => performance.now()

/** Number of existing members that a new member joins through. */
export const SEEDS = 3
