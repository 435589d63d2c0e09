import { Agent, get } from 'node:http'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { QUICK_START } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { restartAgentProgram } from '../programs/agent.ts'

const SERVICE = fileURLToPath(new URL('service.js', import.meta.url))
const FIREWALL = { NODE_OPTIONS: `--import=${new URL('firewall.js', import.meta.url).href}` }
const RESTART_DELAY_MS = 1_000
const PANIC_AFTER_MS = 3_000
const REQUEST_TIMEOUT_MS = 2_000

export interface HostOptions {
  readonly name: string
  readonly group: string
  readonly token: string
  readonly port: number
  readonly onLoad: (host: Host) => void
}

/** One machine: a real agent, and a service that is restarted when it exits. Some values take the machine down. */
export class Host {
  /** The value that the service last loaded. Empty while the machine is off. */
  value = ''
  /** Whether the last request got a response. */
  isServing = false
  readonly #context: BenchContext
  readonly #options: HostOptions
  readonly #dataDir: string
  readonly #connections = new Agent({ keepAlive: true })
  #agent: ChildProgram | undefined
  #service: ChildProgram | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(context: BenchContext, options: HostOptions) {
    this.#context = context
    this.#options = options
    this.#dataDir = tempDir(context)
    context.teardown(() => this.#connections.destroy())
  }

  boot(): void {
    const { name, token } = this.#options
    const { program, socketPath } = restartAgentProgram(
      this.#context,
      name,
      this.#dataDir,
      ['--token', token],
      FIREWALL,
    )
    this.#agent = program
    this.#startService(socketPath)
  }

  powerOff(signal: NodeJS.Signals = 'SIGKILL'): void {
    clearTimeout(this.#timer)
    for (const program of [this.#agent, this.#service]) program?.signal(signal)
    this.#service = undefined
    this.value = ''
  }

  request(path: string): void {
    const options = {
      host: '127.0.0.1',
      port: this.#options.port,
      path,
      agent: this.#connections,
      timeout: REQUEST_TIMEOUT_MS,
    }
    const request = get(options, response => {
      this.isServing = true
      response.resume()
    })
    request.on('timeout', () => request.destroy()).on('error', () => (this.isServing = false))
  }

  #startService(socket: string): void {
    const { group, port } = this.#options
    const service: ChildProgram = new ChildProgram(
      this.#context,
      process.execPath,
      [SERVICE, group, socket, String(port)],
      {
        env: QUICK_START,
        onLine: value => this.#service === service && this.#load(value),
      },
    )
    this.#service = service
    void service.exited.then(() => {
      if (this.#service === service) this.#later(RESTART_DELAY_MS, () => this.#startService(socket))
    })
  }

  #load(value: string): void {
    this.value = value
    this.#options.onLoad(this)
    this.#agent?.write(value === 'firewall' ? 'block\n' : 'open\n')
    if (value === 'dead-host') this.powerOff()
    if (value === 'reboot') this.#later(PANIC_AFTER_MS, () => this.value === value && this.#reboot())
  }

  #reboot(): void {
    this.powerOff()
    this.#later(RESTART_DELAY_MS, () => this.boot())
  }

  #later(delayMs: number, action: () => void): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(action, delayMs)
  }
}
