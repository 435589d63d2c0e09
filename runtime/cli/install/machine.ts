import { spawnSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'

/** Longer than the unit lets an agent take to stop. */
const PROGRAM_TIMEOUT_MS = 90_000
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024

/** One change of the machine. A list of them is what `--dry-run` shows, and what is done without it. */
export type Step =
  | { readonly do: 'write'; readonly path: string; readonly text: string; readonly isSecret?: true }
  | { readonly do: 'copy'; readonly from: string; readonly path: string }
  | { readonly do: 'remove'; readonly path: string }
  | { readonly do: 'run'; readonly line: readonly [string, ...string[]] }

export function describeStep(step: Step): string {
  if (step.do === 'run') return `run     ${step.line.join(' ')}`
  if (step.do === 'copy') return `copy    ${step.from} to ${step.path}`
  const mode = step.do === 'write' && step.isSecret === true ? ' (mode 0600)' : ''
  return `${step.do.padEnd(7)} ${step.path}${mode}`
}

/** Throws `KONOR_CLI_INSTALL_FAILED`, with the step and what the system said. */
export function takeStep(step: Step): void {
  try {
    if (step.do === 'run') mustRun(step.line)
    else if (step.do === 'remove') rmSync(step.path, { recursive: true, force: true })
    else if (step.do === 'copy') replace(step.path, 0o755, fresh => copyFileSync(step.from, fresh))
    else {
      const mode = step.isSecret === true ? 0o600 : 0o644
      replace(step.path, mode, fresh => writeFileSync(fresh, step.text, { mode, flag: 'wx' }))
    }
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    const message = `cannot ${describeStep(step).replace(/ +/, ' ')}: ${why}`
    throw new KonorError('KONOR_CLI_INSTALL_FAILED', message, { cause })
  }
}

/** What a program prints; undefined when it is missing or fails. */
export function ask(file: string, ...args: string[]): string | undefined {
  const { status, stdout } = run([file, ...args])
  return status === 0 ? stdout.trim() : undefined
}

function mustRun(line: readonly [string, ...string[]]): void {
  const { status, stderr, error } = run(line)
  if (status !== 0) throw error ?? new Error(stderr.trim() || `exit code ${status}`)
}

function run([file, ...args]: readonly [string, ...string[]]) {
  return spawnSync(file, args, { encoding: 'utf8', timeout: PROGRAM_TIMEOUT_MS, maxBuffer: OUTPUT_BYTES_MAX })
}

/** By a rename: no reader sees half a file, and a program that runs from the old one goes on. */
function replace(path: string, mode: number, write: (fresh: string) => void): void {
  // The agent's user must get into the folder, whatever the umask of this shell is.
  const made = mkdirSync(dirname(path), { recursive: true })
  if (made !== undefined) chmodSync(made, 0o755)
  const fresh = `${path}.new`
  rmSync(fresh, { force: true })
  write(fresh)
  chmodSync(fresh, mode)
  renameSync(fresh, path)
}
