import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { constants } from 'node:os'
import process from 'node:process'
import type { ApplyLine } from './cluster-engine.ts'
import type { Run } from './cluster.ts'

const OUTPUT_BYTES_MAX = 256 * 1024 * 1024

/** What a program that applies a saved plan has of its process. */
export interface ApplyProcess {
  /** The plan, from the file that is its one argument. */
  readonly saved: unknown
  readonly stop: AbortSignal
  /** Runs programs, which are ended when that signal aborts. */
  readonly runUntil: (stop: AbortSignal) => Run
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

function runUntil(stop: AbortSignal): Run {
  return (file, args, input) =>
    new Promise(resolve => {
      stop.throwIfAborted()
      const child = execFile(file, args, { maxBuffer: OUTPUT_BYTES_MAX }, (error, stdout, stderr) => {
        stop.removeEventListener('abort', end)
        // A killed helm has not failed, it was cut off. The runner has to hear that, so that it is planned anew.
        if (error?.signal && !stop.aborted) process.exit(128 + constants.signals[error.signal])
        if (typeof error?.code === 'string') return resolve({ code: 1, stdout: '', stderr: error.message })
        resolve({ code: child.exitCode ?? 1, stdout, stderr })
      })
      // Helm notes its revision as failed on SIGTERM, and is waited for.
      const end = (): void => void child.kill('SIGTERM')
      stop.addEventListener('abort', end)
      child.stdin?.on('error', () => undefined).end(input)
    })
}
