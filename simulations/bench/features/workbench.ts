import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { performance } from 'node:perf_hooks'
import type { Entries } from '../../../agent/run/entries-as-environment.ts'
import type { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import { yamlText } from '../../../runtime/lib/text/yaml-text.ts'
import { runKonor } from '../../kit/spawn-konor.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import type { CentralProgram } from '../programs/central.ts'

const REPETITIONS = 3
const WORDS = ['pool', 'retry', 'cache', 'queue', 'limit', 'region', 'batch', 'shard', 'route', 'window']

export type Action = () => Promise<unknown>

/** The median time of an action, after one warm-up. `prepare` runs before each repetition, and is not timed. */
export async function medianMs(prepare: () => Action | Promise<Action>): Promise<number> {
  const timesMs: number[] = []
  for (let turn = 0; turn <= REPETITIONS; turn++) {
    const act = await prepare()
    const startMs = performance.now()
    await act()
    timesMs.push(performance.now() - startMs)
  }
  return quantile(timesMs.slice(1), 0.5)
}

interface WorkbenchParts {
  readonly central: CentralProgram
  readonly dataDir: string
  readonly socketPath: string
  readonly random: SeededRandom
}

/** What a case works with: a running cluster, and drawn inputs. Every call throws unless it succeeds. */
export class Workbench {
  readonly dataDir: string
  readonly socketPath: string
  readonly #central: CentralProgram
  readonly #random: SeededRandom
  readonly #home: string
  #names = 0

  constructor(context: BenchContext, { central, dataDir, socketPath, random }: WorkbenchParts) {
    this.dataDir = dataDir
    this.socketPath = socketPath
    this.#central = central
    this.#random = random
    this.#home = tempDir(context)
  }

  async konor(args: readonly string[], expectedCode = 0, variables = {}): Promise<void> {
    const env = { KONOR_URL: this.#central.url, KONOR_API_KEY: this.#central.apiKey, ...variables }
    const { code, out, err } = await runKonor(this.#home, args, { env })
    if (code !== expectedCode) throw new Error(`konor ${args[0]} exited with ${code}: ${err || out}`)
  }

  /** A write waits for its job. */
  async api(method: string, route: string, body?: unknown): Promise<string> {
    const headers = { prefer: 'wait=60' }
    const { status, text } = await this.#central.http.send(method, `/api/v1/${route}`, body, headers)
    if (status !== 200 && status !== 201)
      throw new Error(`${method} ${route}: ${status} ${text.slice(0, 500)}`)
    return text
  }

  newName(): string {
    return `n${++this.#names}`
  }

  /** Returns a path on the disk that does not exist yet. */
  newFile(): string {
    return join(this.#home, this.newName())
  }

  /** Writes each value as YAML into a new folder, and returns that folder. */
  write(files: Readonly<Record<string, unknown>>): string {
    const folder = this.newFile()
    for (const [name, value] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), yamlText(value))
    }
    return folder
  }

  drawText(): string {
    return Array.from({ length: 2 + this.#random.integer(6) }, () => this.#random.pick(WORDS)).join(' ')
  }

  /** Numbers, booleans, texts and lists. */
  drawEntries(count: number): Entries {
    const random = this.#random
    const kinds = [
      () => random.integer(100_000),
      () => random.fraction() < 0.5,
      () => this.drawText(),
      () => this.drawText().split(' '),
    ]
    return Object.fromEntries(
      Array.from({ length: count }, (_, at) => [`${random.pick(WORDS)}-${at}`, random.pick(kinds)()]),
    )
  }

  /** Creates a ConfigSet, and returns its path. */
  async createSet(keys: number): Promise<string> {
    const path = `/${this.newName()}`
    await this.api('PATCH', `config${path}/`, { set: this.drawEntries(keys) })
    return path
  }
}

export function manifest(kind: string, metadata: object, spec: object): object {
  return { apiVersion: 'konorkestra/v1', kind, metadata, spec }
}
