import { setTimeout } from 'node:timers/promises'
import type { Diagnostic } from '../../../actors/domain/engine-plan.ts'
import { diagnosticsOf } from '../engine.ts'
import { Secrets } from '../secrets.ts'
import type { ApplyLine } from './cluster-engine.ts'
import { failure } from './objects.ts'
import type { Wait } from './readiness.ts'

/** The poll interval doubles from the minimum to the maximum. */
export const POLL_MS_MIN = 200
export const POLL_MS_MAX = 5_000

/** Tracks the deadline of an apply, and prints its progress and failures. */
export class ApplyProgress {
  /** Redacted from all output. */
  readonly secrets = new Secrets()
  readonly #timeoutMs: number
  readonly #untilMs: number
  readonly #stop: AbortSignal
  readonly #print: (line: ApplyLine) => void
  /** The last reported wait reason, by address. */
  readonly #reported = new Map<string, string>()

  constructor(timeoutMs: number, stop: AbortSignal, print: (line: ApplyLine) => void) {
    this.#timeoutMs = timeoutMs
    this.#untilMs = performance.now() + timeoutMs
    this.#stop = stop
    this.#print = print
  }

  /** Runs `work`. If it fails, prints its diagnostics and returns false. */
  async reported(work: () => Promise<void>): Promise<boolean> {
    try {
      await work()
      return true
    } catch (thrown) {
      const all: readonly Diagnostic[] = this.#stop.aborted
        ? [{ summary: 'the apply was stopped before it finished' }]
        : diagnosticsOf(thrown)
      const redact = (text: string): string => this.secrets.redact(text)
      const diagnostics = all.map(one => ({
        ...one,
        summary: redact(one.summary),
        ...(one.detail && { detail: redact(one.detail) }),
      }))
      this.#print({ diagnostics })
      return false
    }
  }

  /** Polls until no waits remain. A briefly unreachable API server counts as one more wait. */
  async until(waitsNow: () => Promise<readonly Wait[]>): Promise<void> {
    for (let pauseMs = POLL_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, POLL_MS_MAX)) {
      const waits = await waitsNow().catch((thrown: Error): Wait[] => [
        { address: 'the cluster', why: thrown.message },
      ])
      this.#stop.throwIfAborted()
      if (waits.length === 0) return
      this.reportWaits(waits)
      const final = waits.filter(({ isFinal }) => isFinal)
      if (final.length > 0) throw failure(...final.map(({ address, why }) => ({ address, summary: why })))
      const detail = `timed out after ${this.#timeoutMs / 1_000} s`
      if (this.leftMs() < 0)
        throw failure(...waits.map(({ address, why }) => ({ address, summary: why, detail })))
      await this.pause(pauseMs)
    }
  }

  pause(durationMs: number): Promise<void> {
    return setTimeout(durationMs, undefined, { signal: this.#stop })
  }

  reportWaits(waits: readonly Wait[]): void {
    for (const { address, why } of waits) {
      if (this.#reported.get(address) !== why) this.log(`waiting for ${address}: ${why}`)
      this.#reported.set(address, why)
    }
  }

  log(text: string): void {
    this.#print({ say: this.secrets.redact(text) })
  }

  leftMs(): number {
    return this.#untilMs - performance.now()
  }
}
