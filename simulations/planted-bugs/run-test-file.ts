import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** The part of AVA's worker launcher (`lib/fork.js`) that this module uses. */
type Fork = (
  file: string,
  options: object,
  execArgv: readonly string[],
) => {
  readonly promise: Promise<void>
  exit(): void
  onStateChange(listener: (event: { readonly data?: StateChange } & StateChange) => void): void
}

interface StateChange {
  readonly type: string
  readonly title?: string
  readonly err?: { readonly message?: string }
}

const FAILURES = ['test-failed', 'hook-failed', 'uncaught-exception', 'unhandled-rejection', 'worker-failed']

/**
 * Runs a test file in a separate process and returns its first failure, or undefined if it passes. Uses AVA's worker
 * directly, because AVA's CLI takes longer to start than most tests take to run.
 */
export async function firstFailureOf(
  projectDir: string,
  file: string,
  { title, env, timeoutMs }: { readonly title: string; readonly env: object; readonly timeoutMs: number },
): Promise<string | undefined> {
  const url = pathToFileURL(join(projectDir, 'node_modules/ava/lib/fork.js')).href
  const { default: fork } = (await import(url)) as { readonly default: Fork }
  const options = {
    projectDir,
    match: [title],
    failFast: true,
    failWithoutAssertions: true,
    chalkOptions: { level: 0 },
    moduleTypes: { cjs: 'commonjs', mjs: 'module', js: 'module' },
    environmentVariables: env,
    experiments: {},
    workerArgv: [],
  }
  const worker = fork(join(projectDir, file), options, [])
  let failure: string | undefined
  worker.onStateChange(event => {
    const { type, title: test = '', err } = event.data ?? event
    if (failure !== undefined || !FAILURES.includes(type)) return
    failure = `${type}: ${test || (err?.message ?? '')}`
    worker.exit()
  })
  let hasTimedOut = false
  const timer = setTimeout(() => {
    hasTimedOut = failure === undefined
    worker.exit()
  }, timeoutMs)
  await worker.promise
  clearTimeout(timer)
  // On a busy machine, a test that would pass can time out too.
  if (hasTimedOut) throw new Error(`${file} neither failed nor ended within ${timeoutMs} ms`)
  return failure
}
