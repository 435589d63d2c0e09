import { setTimeout } from 'node:timers/promises'
import type { Diagnostic } from '../../../actors/vocabulary/engine-plan.ts'
import { EngineFailure } from '../engine.ts'
import { Secrets } from '../secrets.ts'
import type { ApplyLine } from './cluster-engine.ts'
import { failure } from './objects.ts'
import type { Wait } from './readiness.ts'

/** The pause between two looks doubles from the first to the second. */
export const LOOK_MS_MIN = 200
export const LOOK_MS_MAX = 5_000

/** The time that an apply has, and the lines in which it says what it waits for and why it has failed. */
export class Waiting {
  /** No line has them. */
  readonly secrets = new Secrets()
  readonly #timeoutMs: number
  readonly #untilMs: number
  readonly #stop: AbortSignal
  readonly #print: (line: ApplyLine) => void
  /** Address → why it was last said to be waited for. */
  readonly #said = new Map<string, string>()

  constructor(timeoutMs: number, stop: AbortSignal, print: (line: ApplyLine) => void) {
    this.#timeoutMs = timeoutMs
    this.#untilMs = performance.now() + timeoutMs
    this.#stop = stop
    this.#print = print
  }

  /** False where `work` has failed; its diagnostics are printed then. */
  async reported(work: () => Promise<void>): Promise<boolean> {
    try {
      await work()
      return true
    } catch (thrown) {
      const own =
        thrown instanceof EngineFailure ? thrown.diagnostics : [{ summary: (thrown as Error).message }]
      const all: readonly Diagnostic[] = this.#stop.aborted
        ? [{ summary: 'the apply was stopped before it finished' }]
        : own
      const cover = (text: string): string => this.secrets.cover(text)
      const diagnostics = all.map(one => ({
        ...one,
        summary: cover(one.summary),
        ...(one.detail && { detail: cover(one.detail) }),
      }))
      this.#print({ diagnostics })
      return false
    }
  }

  /** An API server that is away for a moment is waited for, like all else. */
  async until(waitsNow: () => Promise<readonly Wait[]>): Promise<void> {
    for (let pauseMs = LOOK_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, LOOK_MS_MAX)) {
      const waits = await waitsNow().catch((thrown: Error): Wait[] => [
        { address: 'the cluster', why: thrown.message },
      ])
      this.#stop.throwIfAborted()
      if (waits.length === 0) return
      this.tell(waits)
      const final = waits.filter(({ isFinal }) => isFinal)
      if (final.length > 0) throw failure(...final.map(({ address, why }) => ({ address, summary: why })))
      const detail = `timed out after ${this.#timeoutMs / 1_000} s`
      if (this.leftMs() < 0)
        throw failure(...waits.map(({ address, why }) => ({ address, summary: why, detail })))
      await setTimeout(pauseMs, undefined, { signal: this.#stop })
    }
  }

  tell(waits: readonly Wait[]): void {
    for (const { address, why } of waits) {
      if (this.#said.get(address) !== why) this.say(`waiting for ${address}: ${why}`)
      this.#said.set(address, why)
    }
  }

  say(text: string): void {
    this.#print({ say: this.secrets.cover(text) })
  }

  leftMs(): number {
    return this.#untilMs - performance.now()
  }
}
