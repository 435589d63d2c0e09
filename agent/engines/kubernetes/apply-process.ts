import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { constants } from 'node:os'
import process from 'node:process'
import type { ApplyLine } from './cluster-engine.ts'
import type { RunCommand } from './cluster.ts'

const OUTPUT_BYTES_MAX = 256 * 1024 * 1024

/** The process environment of a program that applies a saved plan. */
export interface ApplyProcess {
  /** The plan, read from the file in the only argument. */
  readonly saved: unknown
  readonly stop: AbortSignal
  /** Returns a `Run` whose commands are killed when the signal aborts. */
  readonly runUntil: (stop: AbortSignal) => RunCommand
  readonly print: (line: ApplyLine) => void
}

export function applyProcess(): ApplyProcess {
  const stop = new AbortController()
  process.on('SIGTERM', () => stop.abort())
  return {
    saved: JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')) as unknown,
    stop: stop.signal,
    runUntil,
    print: line => void process.stdout.write(`${JSON.stringify(line)}\n`),
  }
}

function runUntil(stop: AbortSignal): RunCommand {
  return (file, args, input) =>
    new Promise(resolve => {
      stop.throwIfAborted()
      const child = execFile(file, args, { maxBuffer: OUTPUT_BYTES_MAX }, (error, stdout, stderr) => {
        stop.removeEventListener('abort', end)
        // A killed helm was interrupted, not failed. Exit with a signal code, so that the runner plans again.
        if (error?.signal && !stop.aborted) process.exit(128 + constants.signals[error.signal])
        if (typeof error?.code === 'string') return resolve({ code: 1, stdout: '', stderr: error.message })
        resolve({ code: child.exitCode ?? 1, stdout, stderr })
      })
      // On SIGTERM, Helm marks its revision as failed. Wait for it to exit.
      const end = (): void => void child.kill('SIGTERM')
      stop.addEventListener('abort', end)
      child.stdin?.on('error', () => undefined).end(input)
    })
}
