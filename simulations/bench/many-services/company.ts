import { cpSync } from 'node:fs'
import { inspectJournal } from '../../../runtime/journal/inspect-journal.ts'
import { numberIn } from '../../../runtime/journal/sqlite/connection.ts'
import type { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import { threadMs } from '../../kit/resources.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { type CentralScript, startCentralScript } from '../programs/central-script.ts'
import { CompanyNodes } from './company-nodes.ts'
import type { StoredCompany } from './history.ts'
import {
  ENVIRONMENTS,
  fileOf,
  groupOf,
  namespaceOf,
  type Owner,
  Repository,
  ROOT,
  SHARED,
  switchOf,
} from './repository.ts'
import { POLL_MS, TeamClient, TIMEOUT_MS } from './team-client.ts'

/** By default, the CLI abandons a request after 30 s. A slower one must become a figure. */
const TIMEOUT_FLAGS = ['--timeout', `${TIMEOUT_MS / 1_000}s`]
const LONG_POLL = { timeoutMs: TIMEOUT_MS, intervalMs: POLL_MS }

/** What a pipeline submits: the whole repository, or only the file of the service that changed. */
export type Scope = 'whole' | 'file'

/** From the request of a kill switch until the first production node had it. */
export interface SwitchTime {
  readonly elapsedMs: number
  /** The CPU time of central's main thread, which omits the time that other programs held the cores. */
  readonly cpuMs: number
}

/** A copy of a stored company that runs: a real central, simulated agents, and the repository's files. */
export class Company {
  central: CentralScript
  readonly url: string
  readonly keys: StoredCompany['keys']
  readonly repository: Repository
  readonly nodes = new CompanyNodes()
  readonly pipeline: TeamClient
  readonly onCall: TeamClient
  readonly #context: BenchContext
  readonly #files: string
  #switches = 0

  private constructor(context: BenchContext, stored: StoredCompany, central: CentralScript) {
    this.#context = context
    this.#files = tempDir(context)
    this.central = central
    this.url = `http://${central.place[1]}`
    this.keys = stored.keys
    this.repository = new Repository(stored.services, structuredClone(stored.commits))
    this.pipeline = new TeamClient(context, this.url, stored.keys.apply)
    this.onCall = new TeamClient(context, this.url, stored.keys.onCall)
  }

  /** `checkout` is another build, whose central runs instead. */
  static async start(context: BenchContext, stored: StoredCompany, checkout?: string): Promise<Company> {
    const dataDir = tempDir(context)
    cpSync(stored.dataDir, dataDir, { recursive: true })
    const central = await startCentralScript(context, 'weighed-central.js', {
      place: [dataDir, `127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`],
      assumesGossip: true,
      ...(checkout !== undefined && { checkout }),
    })
    const company = new Company(context, stored, central)
    company.repository.write(company.#files)
    await company.nodes.join(context, central.http, stored.services)
    return company
  }

  /** Kills this build's central, and returns the time until it is ready again. Then waits for all agents. */
  async restart(): Promise<number> {
    const startMs = performance.now()
    await this.central.program.kill()
    const options = { place: this.central.place, assumesGossip: true }
    this.central = await startCentralScript(this.#context, 'weighed-central.js', options)
    const readyMs = performance.now() - startMs
    await this.nodes.untilLinked()
    return readyMs
  }

  /** Changes one key in the owner's file. */
  commit(owner: Owner): void {
    this.repository.commit(owner)
    this.repository.write(this.#files, [owner])
  }

  /** Starts the real CLI. */
  spawn(key: keyof StoredCompany['keys'], ...args: readonly string[]): ChildProgram {
    return spawnKonor(this.#context, args, { env: { KONOR_URL: this.url, KONOR_API_KEY: this.keys[key] } })
  }

  /** Runs the guide's `konor apply`, and returns its job. */
  async merge(service: number, scope: Scope): Promise<string> {
    const [files, prune] =
      scope === 'whole' ? [this.#files, ROOT] : [fileOf(this.#files, service), namespaceOf(service)]
    const flags = ['--request', '--prune', prune, ...TIMEOUT_FLAGS, '--message', 'Change a setting']
    const output = await outputOf(this.spawn('apply', 'apply', '-f', files, ...flags, '-o', 'name'), [0])
    const job = /^job\/(\w+)$/m.exec(output)?.[1]
    if (job === undefined) throw new Error(`konor apply printed no job: ${output}`)
    return job
  }

  /** Runs the guide's `konor diff`, which must find a change. */
  async diff(): Promise<void> {
    await outputOf(this.spawn('read', 'diff', '-f', this.#files, '--prune', ROOT, ...TIMEOUT_FLAGS), [1])
  }

  /** The command exits with 1 if a group has a `fail`, so its report shows that it ran. */
  async doctor(): Promise<void> {
    const output = await outputOf(this.spawn('onCall', 'doctor', ...TIMEOUT_FLAGS), [0, 1])
    if (output === '') throw new Error('konor doctor printed no report')
  }

  /** Sets a key urgently, and waits for the job. */
  async killSwitch(service: number): Promise<SwitchTime> {
    const { pid } = this.central.program
    const isWatched = (group: string): boolean => group === groupOf(service, 'prod')
    const cpuBeforeMs = threadMs(pid)
    let cpuMs: number | undefined
    this.nodes.onArrival = group => {
      if (isWatched(group)) cpuMs ??= threadMs(pid) - cpuBeforeMs
    }
    const elapsedMs = await this.nodes.firstArrivalMs(isWatched, () =>
      this.onCall.setUrgently(switchOf(service), 1e6 + ++this.#switches),
    )
    return { elapsedMs, cpuMs: cpuMs ?? Number.NaN }
  }

  /** From now on, no change leaves staging before the benchmark ends. */
  async lengthenSoaks(): Promise<void> {
    const { repository } = this
    repository.soak = '12h'
    repository.write(this.#files)
    await this.pipeline.applyToAll(repository.services, service => repository.groups(service))
  }

  /** Submits the shared ConfigSet. Returns the job once dev and staging have committed it. */
  async soakSharedSet(): Promise<string> {
    const { arrivals } = this.nodes
    const from = arrivals.length
    const job = await this.pipeline.submit([this.repository.mainSet(SHARED)])
    const reached = (): number => new Set(arrivals.slice(from).map(({ group }) => group)).size
    await pollUntil('dev and staging have it', () => reached() === 2 * this.repository.services, LONG_POLL)
    await this.untilNoRollout()
    return job
  }

  async untilNoRollout(): Promise<void> {
    const isQuiet = async (): Promise<boolean> =>
      (await this.metric('konor_groups{state="steady"}')) === this.repository.services * ENVIRONMENTS.length
    await pollUntil('no group rolls out', isQuiet, LONG_POLL)
  }

  /** Returns the sum of the series whose name and labels begin with the text. Throws if there is none. */
  async metric(series: string): Promise<number> {
    const { text } = await this.central.http.send('GET', '/metrics')
    const lines = text.split('\n').filter(line => line.startsWith(series))
    if (lines.length === 0) throw new Error(`central has no metric ${series}`)
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
  }

  /** Returns the bytes of the records that the running central has appended, and of all blobs as they are stored. */
  async journalBytes(): Promise<number> {
    const blobs = await inspectJournal(this.central.place[0], ({ store }) =>
      store.connection.get('SELECT sum(length(bytes)) AS bytes FROM blob'),
    )
    return numberIn(blobs ?? {}, 'bytes') + (await this.metric('konor_journal_bytes_total'))
  }
}

async function outputOf(program: ChildProgram, codes: readonly number[]): Promise<string> {
  const { code } = await program.exited
  if (code === null || !codes.includes(code)) throw new Error(program.describe())
  return program.stdout
}
