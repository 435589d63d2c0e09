import assert from 'node:assert/strict'
import { appendFileSync, writeSync } from 'node:fs'
import { FAULT_POINTS, type FaultPoint, type Faults, noFaults } from '../fault-points.ts'

const STDERR = 2

/** The environment variables that arm a process for the crash matrix. */
export interface FaultEnvironment {
  readonly KONOR_FAULT_POINT?: string | undefined
  readonly KONOR_FAULT_COUNT_FILE?: string | undefined
}

/** The side effects of hitting an armed point. Tests inject their own. */
export interface FaultHost {
  announce(line: string): void
  stop(): void
}

const processHost: FaultHost = {
  announce: line => writeSync(STDERR, line),
  stop: () => process.kill(process.pid, 'SIGSTOP'),
}

/**
 * Creates fault points for a multi-process harness. Returns `noFaults` if neither variable is set.
 * - `KONOR_FAULT_POINT=NAME[:NTH]`: at the NTH hit (default 1), the process writes `KONOR_FAULT NAME` to stderr and
 *   stops itself with SIGSTOP, so that the harness can kill it exactly there.
 * - `KONOR_FAULT_COUNT_FILE=FILE`: the first hit of each point appends its name to the file, which proves that the
 *   point is reachable.
 */
export function createEnvFaults(environment: FaultEnvironment, host: FaultHost = processHost): Faults {
  const armed = parseArmed(environment.KONOR_FAULT_POINT)
  const countFile = environment.KONOR_FAULT_COUNT_FILE
  if (armed === undefined && !countFile) return noFaults
  const seen = new Set<FaultPoint>()
  let left = armed?.nth ?? 0
  return {
    hit(point) {
      if (countFile && !seen.has(point)) {
        seen.add(point)
        appendFileSync(countFile, `${point}\n`)
      }
      if (point !== armed?.point || left === 0) return
      left--
      if (left > 0) return
      host.announce(`KONOR_FAULT ${point}\n`)
      host.stop()
    },
  }
}

function parseArmed(text: string | undefined): { point: FaultPoint; nth: number } | undefined {
  if (!text) return undefined
  const [name, nthText = '1', ...rest] = text.split(':')
  const point = FAULT_POINTS.find(known => known === name)
  const nth = Number(nthText)
  assert(
    point !== undefined && rest.length === 0 && Number.isSafeInteger(nth) && nth > 0,
    `KONOR_FAULT_POINT=${text}: expected a registered fault point as NAME or NAME:NTH, where NTH starts at 1`,
  )
  return { point, nth }
}
