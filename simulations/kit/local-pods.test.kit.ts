import { mkdirSync, writeFileSync } from 'node:fs'
import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from './child-program.test.kit.ts'
import { freePort } from './free-port.test.kit.ts'
import { KONOR_MAIN, spawnKonor } from './spawn-konor.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: number | string }
}

interface Container {
  readonly name: string
  readonly image: string
  readonly restartPolicy?: string
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly env?: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } }
  }[]
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[]
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[]
  readonly startupProbe?: Probe
  readonly readinessProbe?: Probe
}

export interface PodSpec {
  readonly initContainers?: readonly Container[]
  readonly containers: readonly Container[]
  readonly volumes?: readonly {
    readonly name: string
    readonly hostPath?: { readonly path: string }
    readonly secret?: { readonly secretName: string }
    readonly configMap?: { readonly name: string }
  }[]
}

export interface LocalPod {
  container(name: string): ChildProgram
  /** Resolves when every probe of readiness passes. */
  ready(): Promise<void>
  /**
   * Emulates `kubectl exec … -- konor ARGS` in the first container. Resolves with standard output, and throws on
   * failure.
   */
  konor(args: readonly string[], input?: string): Promise<string>
  /** Sends SIGTERM to the main containers, then the sidecars. Resolves with their exit codes by name. */
  end(): Promise<Record<string, number | null>>
}

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const IMAGE_VARIABLES = [
  { name: 'KONOR_DATA', value: '/data' },
  { name: 'KONOR_SOCKET', value: '/run/konor/konor.sock' },
]
const LONG = { timeoutMs: 120_000 }

/**
 * Runs pod specs as local processes, with the start order and probes of a kubelet. Volumes are folders, each pod has a
 * loopback address, and ports map to free ones. `POD.….svc` resolves to that pod, and `SERVICE.NAMESPACE.svc` to the
 * pod `SERVICE-0`. Images, users and real mounts are not emulated.
 */
export class LocalPods {
  /** Secret → key → content. */
  readonly secrets = new Map<string, Readonly<Record<string, string>>>()
  readonly configMaps = new Map<string, Readonly<Record<string, string>>>()
  readonly #t: TeardownContext
  readonly #folder: string
  readonly #ports: ReadonlyMap<string, number>
  readonly #network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
  readonly #names: string[] = []

  private constructor(t: TeardownContext, ports: ReadonlyMap<string, number>) {
    this.#t = t
    this.#folder = tempDir(t)
    this.#ports = ports
  }

  static async open(t: TeardownContext): Promise<LocalPods> {
    const ports = new Map<string, number>()
    for (const port of ['7600', '7601', '7602', '7603']) ports.set(port, await freePort())
    return new LocalPods(t, ports)
  }

  /** Starts a pod. A pod that restarts under the same name retains its volumes. */
  async start(name: string, spec: PodSpec): Promise<LocalPod> {
    const running = new Map<Container, ChildProgram>()
    for (const container of [...(spec.initContainers ?? []), ...spec.containers]) {
      const child = this.#run(name, spec, container)
      if (child === undefined) continue
      await this.#passes(name, container, child, container.startupProbe)
      if (spec.containers.includes(container) || container.restartPolicy === 'Always')
        running.set(container, child)
      else if ((await child.exited).code !== 0) throw new Error(child.describe())
    }
    return {
      container: wanted => {
        const found = [...running].find(([one]) => one.name === wanted)
        if (found === undefined) throw new Error(`${name} runs no container ${wanted}`)
        return found[1]
      },
      ready: async () => {
        for (const [one, child] of running) await this.#passes(name, one, child, one.readinessProbe)
      },
      konor: async (args, input = '') => {
        const child = spawnKonor(this.#t, args, { env: this.#inPod(name, spec, spec.containers[0]).env })
        child.write(input)
        child.endInput()
        if ((await child.exited).code !== 0) throw new Error(child.describe())
        return child.stdout
      },
      end: async () => {
        const codes: Record<string, number | null> = {}
        for (const [one, child] of [...running].toReversed()) codes[one.name] = (await child.stop()).code
        return codes
      },
    }
  }

  #run(pod: string, spec: PodSpec, container: Container): ChildProgram | undefined {
    const { env, local } = this.#inPod(pod, spec, container)
    const [first = '', ...rest] = [...(container.command ?? []), ...(container.args ?? [])].map(local)
    // The test already owns the folders.
    if (first === 'chown') return undefined
    // Only the single executable can copy itself, so write a script that starts this build instead.
    if (first === 'agent' && rest[0] === 'copy') {
      writeFileSync(rest[1] ?? '', `#!/bin/sh\nexec "${process.execPath}" "${KONOR_MAIN}" "$@"\n`, {
        mode: 0o755,
      })
      return undefined
    }
    if (container.command !== undefined) return new ChildProgram(this.#t, first, rest, { env, cwd: ROOT })
    if (!container.image.startsWith('konorkestra')) throw new Error(`${container.image} has no command`)
    return spawnKonor(this.#t, [first, ...rest], { env })
  }

  /** Returns a container's environment, and a function that maps its paths and addresses to local ones. */
  #inPod(pod: string, spec: PodSpec, container: Container | undefined) {
    const fields: Readonly<Record<string, string>> = {
      'metadata.name': pod,
      'metadata.namespace': 'shop',
      'spec.nodeName': 'machine-1',
      'status.podIP': this.#addressOf(pod),
    }
    const mounts = new Map(
      (container?.volumeMounts ?? []).map(one => [one.mountPath, this.#volume(pod, spec, one.name)]),
    )
    const longestFirst = [...mounts.keys()].toSorted((one, other) => other.length - one.length)
    const mounted = new RegExp(`(?<=^|[= ])(${longestFirst.join('|')})(?=/|$)`, 'g')
    const env: Record<string, string> = {}
    const local = (text: string): string =>
      text
        .replaceAll(/\$\((\w+)\)/g, (all, name: string) => env[name] ?? all)
        .replaceAll(/([\w-]+)\.[\w-]+\.[\w-]+\.svc\b/g, (_, name: string) => this.#addressOf(name))
        .replaceAll(/([\w-]+)\.[\w-]+\.svc\b/g, (_, name: string) => this.#addressOf(`${name}-0`))
        .replaceAll(/0\.0\.0\.0|localhost/g, this.#addressOf(pod))
        .replaceAll(/(?<=:)760\d\b/g, port => String(this.#ports.get(port)))
        .replaceAll(mounted, path => mounts.get(path) ?? path)
    const ofImage = container?.image.startsWith('konorkestra') === true ? IMAGE_VARIABLES : []
    const variables: NonNullable<Container['env']> = [...ofImage, ...(container?.env ?? [])]
    for (const { name, value, valueFrom } of variables)
      env[name] = local(value ?? fields[valueFrom?.fieldRef.fieldPath ?? ''] ?? '')
    return { env, local }
  }

  #volume(pod: string, { volumes = [] }: PodSpec, name: string): string {
    const { hostPath, secret, configMap } = volumes.find(one => one.name === name) ?? {}
    const folder = join(this.#folder, hostPath?.path ?? join(pod, name))
    mkdirSync(folder, { recursive: true })
    const files = this.secrets.get(secret?.secretName ?? '') ?? this.configMaps.get(configMap?.name ?? '')
    for (const [key, content] of Object.entries(files ?? {}))
      writeFileSync(join(folder, key), content, { mode: 0o640 })
    return folder
  }

  #addressOf(pod: string): string {
    if (!this.#names.includes(pod)) this.#names.push(pod)
    return `${this.#network}.${this.#names.indexOf(pod) + 1}`
  }

  async #passes(
    pod: string,
    { ports }: Container,
    child: ChildProgram,
    probe: Probe | undefined,
  ): Promise<void> {
    if (probe === undefined) return
    const { path, port } = probe.httpGet
    const number = ports?.find(({ name }) => name === port)?.containerPort ?? port
    const url = `http://${this.#addressOf(pod)}:${this.#ports.get(String(number))}${path}`
    const isOk = () =>
      fetch(url).then(
        ({ ok }) => ok,
        () => false,
      )
    await child.waitUntil(`${url} answers`, isOk, LONG)
  }
}
