import { isUtf8 } from 'node:buffer'
import { spawn } from 'node:child_process'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { SecretResolver } from '../../sdk/konor-client.ts'
import { SECRET_MAX_BYTES } from '../../sdk/read-references.ts'
import { commandLineOf } from '../shell-command.ts'

/** `EX_TEMPFAIL` of sysexits.h. */
const TRY_AGAIN = 75
/** How long to wait for output after the command exits, because a background child may hold the pipe. */
const DRAIN_MS = 500

/**
 * Runs a shell command that reads the reference from `KONOR_SECRET_REF` and prints the value. One final line break is
 * removed. An error quotes neither the command nor its output, because both may contain a secret.
 */
export function commandResolver(script: string, environment: NodeJS.ProcessEnv): SecretResolver {
  return (reference, signal) =>
    new Promise<string>((resolve, reject) => {
      const env = { ...environment, KONOR_SECRET_REF: reference }
      const [program, ...args] = commandLineOf(script, env)
      const child = spawn(program, args, {
        env,
        stdio: ['ignore', 'pipe', 'inherit'],
        // Its own process group lets a timeout kill every process of a pipeline.
        detached: true,
      })
      const kill = (): void => {
        child.stdout.destroy()
        try {
          if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
        } catch {
          // The process group has already exited.
        }
      }
      signal.addEventListener('abort', kill, { once: true })
      const chunks: Buffer[] = []
      let sizeBytes = 0
      child.stdout.on('data', (chunk: Buffer) => {
        chunks.push(chunk)
        if ((sizeBytes += chunk.length) <= SECRET_MAX_BYTES + '\r\n'.length) return
        reject(new Error(`the value is larger than ${SECRET_MAX_BYTES / 1024} KiB`))
        kill()
      })
      child.once('error', ({ code, message }: NodeJS.ErrnoException) => {
        const why = `cannot start the --resolve command: ${message}`
        // As with a shell's exit codes 126 and 127, a retry would not help.
        const isMissing = code === 'ENOENT' || code === 'EACCES'
        reject(isMissing ? new Error(why) : new KonorError('KONOR_SECRET_UNAVAILABLE', why))
      })
      child.once('exit', () => {
        // After a stall, the timer expires before the event loop has read the pipe.
        const drain = setTimeout(() => setImmediate(() => child.stdout.destroy()), DRAIN_MS)
        child.once('close', () => clearTimeout(drain))
      })
      child.once('close', (code, killedBy) => {
        const output = Buffer.concat(chunks)
        const value = output.toString().replace(/\r?\n$/, '')
        const how = `the --resolve command ${code === null ? `was killed by ${killedBy}` : `exited ${code}`}`
        if (code === TRY_AGAIN || code === null) reject(new KonorError('KONOR_SECRET_UNAVAILABLE', how))
        else if (code !== 0) reject(new Error(`${how}: its error output is in the log of konor run`))
        // A pipeline exits with 0 even if its first command fails.
        else if (value === '') reject(new Error('the --resolve command printed nothing'))
        else if (!isUtf8(output)) reject(new Error('the --resolve command did not print UTF-8 text'))
        else resolve(value)
      })
    })
}
