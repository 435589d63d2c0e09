import { spawn } from 'node:child_process'
import type { IncomingMessage } from 'node:http'
import type { LookupFunction } from 'node:net'
import { masked } from '../sdk/secret-mask.ts'
import { LastLines } from './process-output.ts'
import { healthUrlOf } from './run-command-options.ts'
import { exitText } from './running-command.ts'

/** How much of a failed response is read for the reason. */
const BODY_BYTES_MAX = 16_384
/** How long to wait for output after a command exits, because a background child may hold the pipes. */
const DRAIN_MS = 250

/** Runs one attempt, until `signal` aborts. Resolves with the reason for a failure, or undefined. */
export type HealthProbe = (environment: NodeJS.ProcessEnv, signal: AbortSignal) => Promise<string | undefined>

/** Parses the argument of `--health`. Throws `KONOR_RUN_USAGE`. */
export function parseHealthProbe(text: string): HealthProbe {
  const url = healthUrlOf(text)
  return (environment, signal) => (url ? probeUrl(url, signal) : probeCommand(text, environment, signal))
}

/** Unlike the other hooks, a probe runs every few seconds, so its output is not forwarded to the program's log. */
function probeCommand(script: string, env: NodeJS.ProcessEnv, signal: AbortSignal): ReturnType<HealthProbe> {
  return new Promise((resolve, reject) => {
    const child = spawn('/bin/sh', ['-c', script], { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
    const output = new LastLines()
    const streams = [child.stdout, child.stderr]
    const kill = (): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
      } catch {
        // The whole process group has exited.
      }
    }
    child.once('error', reject)
    for (const stream of streams) stream.on('data', (chunk: Buffer) => output.add(chunk))
    signal.addEventListener('abort', kill, { once: true })
    child.once('exit', () => {
      signal.removeEventListener('abort', kill)
      kill()
      setTimeout(() => streams.map(stream => stream.destroy()), DRAIN_MS).unref()
    })
    child.once('close', (code, killedBy) =>
      resolve(code === 0 ? undefined : withOutput(exitText({ code, signal: killedBy }), output)),
    )
  })
}

/** Follows no redirect and uses no proxy. A certificate is not verified, because it rarely names the loopback. */
async function probeUrl(url: URL, signal: AbortSignal): ReturnType<HealthProbe> {
  const { get } = url.protocol === 'https:' ? await import('node:https') : await import('node:http')
  const options = { signal, agent: false, lookup, autoSelectFamily: true, rejectUnauthorized: false }
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    get(url, options, resolve).on('error', reject),
  )
  const { statusCode = 0 } = response
  if (statusCode < 400) {
    response.destroy()
    return statusCode < 300 ? undefined : `returned HTTP ${statusCode}, and redirects are not followed`
  }
  const body = new LastLines()
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    body.add(chunk)
    if ((bytes += chunk.length) > BODY_BYTES_MAX) break
  }
  return withOutput(`returned HTTP ${statusCode}`, body)
}

/** Resolves `localhost` without the resolver, which could name another machine. */
const lookup: LookupFunction = (_name, _options, done) =>
  process.nextTick(done, null, [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ])

function withOutput(what: string, output: LastLines): string {
  const lines = masked(output.text())
  return lines === '' ? what : `${what}: ${lines}`
}
