// Two shells that wait beside a command. Each reads from a pipe of ours, so it notices when this process dies.
import { type ChildProcess, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { pause } from './pause.ts'
import { SHELL } from './shell-command.ts'

/** Maximum delay between a broadcast signal reaching `konor run` and reaching the last process of the service. */
const BROADCAST_WINDOW_MS = 200
const LINE_LENGTH_MAX = 4_096

/** Minimal containers have no shell. The child then emits `error`. */
function spawnIdleShell(script: string, words: readonly string[], detached: boolean): ChildProcess {
  const child = spawn(SHELL, ['-c', script, ...words], {
    stdio: ['pipe', 'ignore', 'ignore'],
    env: {},
    detached,
  })
  child.on('error', () => undefined).unref()
  ;(child.stdin as Socket | null)?.on('error', () => undefined).unref()
  return child
}

/**
 * Kills a process group if this process dies, as SIGKILL would have killed the program alone. A supervisor knows only
 * our own group. Returns a function that cancels this.
 */
export function killGroupAtDeath(groupId: number): () => void {
  const script = 'trap "" TERM INT HUP QUIT USR1 USR2 ALRM; read -r _; kill -KILL -$1'
  const child = spawnIdleShell(script, ['konor run: guard of process group', String(groupId)], true)
  return () => void child.kill('SIGKILL')
}

/**
 * Detects broadcast signals. systemd signals every process of a service, a terminal its whole process group, and
 * `pkill -f` every matching command line. If the witness was hit, so was the command. `konor run` then does not forward
 * the signal, because many programs treat a second one as a forced exit.
 */
export class BroadcastDetector {
  readonly #line: string
  readonly #sharesGroup: boolean
  #child: ChildProcess | undefined
  #signalled: Promise<void> = Promise.resolve()
  #isSignalled = false
  #closed = false

  /** The witness is in our process group only if the command is. */
  constructor(command: readonly string[], sharesGroup: boolean) {
    this.#line = command.join(' ').replaceAll('\0', '').slice(0, LINE_LENGTH_MAX)
    this.#sharesGroup = sharesGroup
    this.#spawn()
  }

  /** Whether the signal that just arrived was a broadcast. Undefined without a witness. */
  async wasBroadcast(clock: Clock): Promise<boolean | undefined> {
    const child = this.#child
    if (child === undefined) return undefined
    await pause(clock, BROADCAST_WINDOW_MS, this.#signalled)
    if (child !== this.#child) return true
    if (!this.#isSignalled) return false
    this.#spawn()
    return true
  }

  close(): void {
    this.#closed = true
    this.#child?.kill('SIGKILL')
  }

  #spawn(): void {
    if (this.#closed) return
    this.#isSignalled = false
    const words = ['konor run: witness of signals for', this.#line]
    const child = (this.#child = spawnIdleShell('read -r _', words, !this.#sharesGroup))
    this.#signalled = new Promise(resolve => {
      child.once('exit', () => {
        this.#isSignalled = true
        resolve()
      })
    })
    child.once('error', () => (this.#child = undefined))
  }
}
