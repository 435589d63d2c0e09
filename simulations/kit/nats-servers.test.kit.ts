import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from './child-program.test.kit.ts'
import { freePort } from './free-port.test.kit.ts'
import { pollUntil } from './poll-until.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

/** One NATS server. It can be killed and restarted on the same files. */
export class NatsServer {
  readonly port: number
  readonly #t: TeardownContext
  readonly #program: string
  readonly #configFile: string
  #child: ChildProgram

  constructor(t: TeardownContext, program: string, configFile: string, port: number) {
    this.port = port
    this.#t = t
    this.#program = program
    this.#configFile = configFile
    this.#child = this.#spawn()
  }

  get child(): ChildProgram {
    return this.#child
  }

  get storeDir(): string {
    return this.#configFile.replace(/\.conf$/, '')
  }

  start(): void {
    this.#child = this.#spawn()
  }

  /** Edits the server's configuration file and makes the server reload it. */
  reconfigure(change: (settings: string) => string): void {
    writeFileSync(this.#configFile, change(readFileSync(this.#configFile, 'utf8')))
    this.#child.signal('SIGHUP')
  }

  #spawn(): ChildProgram {
    return new ChildProgram(this.#t, this.#program, ['-c', this.#configFile])
  }
}

export interface NatsServers {
  readonly servers: readonly NatsServer[]
  /** The value for `konor up --journal`. */
  readonly url: string
}

/** Extra settings for each server, inside and outside `jetstream { … }`. */
export interface NatsSettings {
  readonly jetstream?: string
  readonly others?: string
}

/** Starts one server or a cluster on loopback. The servers fsync every write before they acknowledge it. */
export async function startNats(
  t: TeardownContext,
  program: string,
  count: 1 | 3,
  { jetstream = '', others = '' }: NatsSettings = {},
): Promise<NatsServers> {
  const directory = tempDir(t)
  const ports: { client: number; route: number }[] = []
  for (let at = 0; at < count; at++) ports.push({ client: await freePort(), route: await freePort() })
  const routes = ports.map(({ route }) => `nats-route://127.0.0.1:${route}`).join(', ')
  const servers = ports.map(({ client, route }, at) => {
    const name = `n${at + 1}`
    const file = join(directory, `${name}.conf`)
    const store = JSON.stringify(join(directory, name))
    const cluster = `cluster { name: test, listen: "127.0.0.1:${route}", routes: [${routes}] }`
    writeFileSync(
      file,
      `server_name: ${name}
listen: "127.0.0.1:${client}"
jetstream { store_dir: ${store}, sync_interval: always, ${jetstream} }
${others}
${count === 1 ? '' : cluster}
`,
    )
    return new NatsServer(t, program, file, client)
  })
  const isReady = count === 1 ? /Server is ready/ : /JetStream cluster new metadata leader|Server is ready/
  await Promise.all(servers.map(({ child }) => child.waitForOutput(isReady)))
  if (count > 1)
    await pollUntil('the servers have a leader', () =>
      servers.some(({ child }) => /new metadata leader/.test(child.stderr)),
    )
  return { servers, url: servers.map(({ port }) => `nats://127.0.0.1:${port}`).join(',') }
}
