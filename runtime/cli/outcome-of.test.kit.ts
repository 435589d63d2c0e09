import { execFile } from 'node:child_process'
import process from 'node:process'
import { fileURLToPath } from 'node:url'

const MAIN = fileURLToPath(new URL('main.js', import.meta.url))

/** A command that hangs would keep the test's process alive. */
const OPTIONS = { env: {}, timeout: 120_000, killSignal: 'SIGKILL' } as const

interface Outcome {
  readonly code: number | string
  readonly stdout: string
  readonly stderr: string
}

/** Runs the built `konor` without any settings. */
export function outcomeOf(args: readonly string[]): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    execFile(process.execPath, [MAIN, ...args], OPTIONS, (error, stdout, stderr) => {
      if (error?.signal)
        reject(new Error(`konor ${args.join(' ')} ended by ${error.signal}\n${stdout}${stderr}`))
      else resolve({ code: error?.code ?? 0, stdout, stderr })
    })
  })
}
