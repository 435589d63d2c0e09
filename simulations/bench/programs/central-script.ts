import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { createHttpClient, type HttpClient } from './http-client.ts'

export interface CentralScript {
  readonly program: ChildProgram
  readonly http: HttpClient
  readonly place: readonly [directory: string, http: string, link: string]
}

export interface CentralScriptOptions {
  /** The data directory and addresses of an earlier run. Defaults to new ones. */
  readonly place?: CentralScript['place']
  /** See `assumeGossip`. */
  readonly assumesGossip?: boolean
  /** Another built checkout, whose script of the same name runs instead. */
  readonly checkout?: string
  /** Makes the central one of several. */
  readonly shared?: readonly [natsUrl: string, clusterKeyFile: string]
}

/** Starts a script of this folder that runs central as `konor up` does, with instrumentation. */
export async function startCentralScript(
  context: BenchContext,
  script: 'weighed-central.js' | 'timed-central.js' | 'pinged-central.js',
  options: CentralScriptOptions = {},
): Promise<CentralScript> {
  const place = options.place ?? [
    tempDir(context),
    `127.0.0.1:${await freePort()}`,
    `127.0.0.1:${await freePort()}`,
  ]
  const [directory, address] = place
  const file =
    options.checkout === undefined
      ? fileURLToPath(new URL(script, import.meta.url))
      : join(options.checkout, 'build/simulations/bench/programs', script)
  const mode = options.assumesGossip === true ? 'assume-gossip' : 'links-only'
  const args = ['--expose-gc', file, ...place, mode, ...(options.shared ?? [])]
  const program = new ChildProgram(context, process.execPath, args, { logsToFile: true })
  const url = `http://${address}`
  const apiKey = await program.waitUntil(
    'central answers',
    async () => {
      const health = await fetch(`${url}/health/ready`)
      return health.ok && (await readFile(join(directory, 'admin.key'), 'utf8')).trim()
    },
    { timeoutMs: 180_000 },
  )
  const http = createHttpClient(url, apiKey, 4)
  context.teardown(() => http.close())
  return { program, http, place }
}

/** Sends a one-word command to a benchmark script and parses its response line, `command JSON`. */
export async function queryScript<T>(program: ChildProgram, command: string): Promise<T> {
  const prefix = `${command} `
  const before = program.stdout.length
  program.write(`${command}\n`)
  const line = await program.waitUntil(`it prints ${command}`, () => {
    const output = program.stdout.slice(before)
    const end = output.indexOf('\n')
    return output.startsWith(prefix) && end > 0 && output.slice(prefix.length, end)
  })
  return JSON.parse(line) as T
}
