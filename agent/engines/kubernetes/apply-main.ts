import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { constants } from 'node:os'
import process from 'node:process'
import { Apply } from './apply.ts'
import type { Run } from './cluster.ts'
import type { Work } from './work.ts'

// The program that applies a saved plan to a cluster: `node apply-main.js FILE`. It is a process of its own, so that
// it goes on when the agent dies.

const OUTPUT_BYTES_MAX = 256 * 1024 * 1024

const stop = new AbortController()
process.on('SIGTERM', () => stop.abort())

const run: Run = (file, args, input) =>
  new Promise(resolve => {
    stop.signal.throwIfAborted()
    const child = execFile(file, args, { maxBuffer: OUTPUT_BYTES_MAX }, (error, stdout, stderr) => {
      stop.signal.removeEventListener('abort', end)
      // A killed helm has not failed, it was cut off. The runner has to hear that, so that it is planned anew.
      if (error?.signal && !stop.signal.aborted) process.exit(128 + constants.signals[error.signal])
      if (typeof error?.code === 'string') return resolve({ code: 1, stdout: '', stderr: error.message })
      resolve({ code: child.exitCode ?? 1, stdout, stderr })
    })
    // Helm notes its revision as failed on SIGTERM, and is waited for.
    const end = (): void => void child.kill('SIGTERM')
    stop.signal.addEventListener('abort', end)
    child.stdin?.on('error', () => undefined).end(input)
  })

const work = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')) as Work
const apply = new Apply(work, run, stop.signal, line => process.stdout.write(`${JSON.stringify(line)}\n`))
process.exitCode = (await apply.run()) ? 0 : 1
