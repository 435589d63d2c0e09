import { spawnSync } from 'node:child_process'
import { chmodSync, copyFileSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { shippedLibraries } from './single-file.ts'

/** Exceeds the unit's stop timeout for the agent. */
const PROGRAM_TIMEOUT_MS = 90_000
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024

/** One change to the machine. `--dry-run` prints the steps instead of running them. */
export type Step =
  | { readonly do: 'write'; readonly path: string; readonly text: string; readonly isSecret?: true }
  | { readonly do: 'copy'; readonly from: string; readonly path: string }
  /** Writes the single executable's libraries into a folder. */
  | { readonly do: 'unpack'; readonly path: string }
  | { readonly do: 'remove'; readonly path: string }
  | { readonly do: 'run'; readonly line: readonly [string, ...string[]] }

export function describeStep(step: Step): string {
  if (step.do === 'run') return `run     ${step.line.join(' ')}`
  if (step.do === 'copy') return `copy    ${step.from} to ${step.path}`
  const mode = step.do === 'write' && step.isSecret === true ? ' (mode 0600)' : ''
  return `${step.do.padEnd(7)} ${step.path}${mode}`
}

/** Throws `KONOR_CLI_INSTALL_FAILED` with the step and the system's error. */
export function runStep(step: Step): void {
  try {
    if (step.do === 'run') mustRun(step.line)
    else if (step.do === 'remove') rmSync(step.path, { recursive: true, force: true })
    else if (step.do === 'copy') replace(step.path, 0o755, fresh => copyFileSync(step.from, fresh))
    else if (step.do === 'unpack')
      for (const [name, bytes] of shippedLibraries())
        replace(join(step.path, name), 0o755, fresh => writeFileSync(fresh, bytes))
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

/** Returns a program's output, or undefined if it is missing or fails. */
export function tryOutput(file: string, ...args: string[]): string | undefined {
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

/**
 * Replaces a file by atomic rename. Readers never see a partial file, and a process that runs the old file continues.
 */
function replace(path: string, mode: number, write: (fresh: string) => void): void {
  makeFolder(dirname(path))
  const fresh = `${path}.new`
  rmSync(fresh, { force: true })
  write(fresh)
  chmodSync(fresh, mode)
  renameSync(fresh, path)
}

/** The agent's user must be able to enter each new folder, regardless of this shell's umask. */
function makeFolder(path: string): void {
  if (existsSync(path)) return
  makeFolder(dirname(path))
  mkdirSync(path, { recursive: true })
  chmodSync(path, 0o755)
}
