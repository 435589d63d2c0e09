import { type ChildProcess, spawn } from 'node:child_process'
import process from 'node:process'
import type { Writable } from 'node:stream'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** Number of output lines retained for the error message if a child exits early. */
const LINES_KEPT_MAX = 20

/** A child process of the demo. */
export interface DemoProcess {
  readonly name: string
  readonly pid: number
  readonly running: boolean
  /** Its last output lines, for error messages. */
  readonly tail: readonly string[]
  /** Sends SIGTERM, and SIGKILL after `graceMs`. */
  stop(graceMs: number): Promise<void>
}

export interface DemoProcessOptions {
  readonly name: string
  /** The script and its arguments. The current Node executable runs it. */
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** A stream that the process keeps open until it exits. */
  readonly holds: Writable
  onLine(line: string): void
}

/** Preloaded in each child, so that it exits with the demo, even if the demo is killed. */
const END_WITH_DEMO = new URL('./end-with-demo.js', import.meta.url).href

export function startDemoProcess({ name, args, env, holds, onLine }: DemoProcessOptions): DemoProcess {
  const child = spawn(process.execPath, ['--import', END_WITH_DEMO, ...args], {
    // The user's `KONOR_` variables must not affect the demo.
    env: { ...ownEnvironment(), ...env },
    stdio: ['pipe', 'pipe', 'pipe', holds],
  })
  const tail: string[] = []
  const keep = (line: string): void => {
    tail.push(line)
    if (tail.length > LINES_KEPT_MAX) tail.shift()
  }
  const exited = new Promise<void>(resolve => child.once('exit', () => resolve()))
  eachLine(child.stdout, line => {
    keep(line)
    onLine(line)
  })
  eachLine(child.stderr, keep)
  if (child.pid === undefined) throw new KonorError('KONOR_CLI_DEMO_FAILED', `${name} could not be started`)
  return {
    name,
    pid: child.pid,
    tail,
    get running() {
      return child.exitCode === null && child.signalCode === null
    },
    stop: graceMs => stop(child, exited, graceMs),
  }
}

async function stop(child: ChildProcess, exited: Promise<void>, graceMs: number): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  child.kill('SIGTERM')
  const timer = setTimeout(() => child.kill('SIGKILL'), graceMs)
  await exited
  clearTimeout(timer)
}

function ownEnvironment(): Record<string, string> {
  const kept: Record<string, string> = {}
  for (const [name, value] of Object.entries(process.env)) {
    if (value !== undefined && !name.startsWith('KONOR_')) kept[name] = value
  }
  return kept
}

function eachLine(stream: NodeJS.ReadableStream | null, take: (line: string) => void): void {
  let rest = ''
  stream?.setEncoding('utf8')
  stream?.on('data', (text: string) => {
    const lines = (rest + text).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) take(line)
  })
}
