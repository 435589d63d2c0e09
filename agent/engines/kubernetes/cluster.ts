import { type EngineFailure, tailDiagnostic } from '../engine.ts'
import { failure, groupOf, idOf, type KubeObject, refOf } from './objects.ts'
import { withoutSecretData } from './api-errors.ts'

const REQUEST_TIMEOUT = '--request-timeout=60s'
/** Without this flag, kubectl omits `metadata.managedFields`. */
export const MANAGED_FIELDS = '--show-managed-fields'

export interface CommandOutput {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Runs a command to completion. Objects are passed on stdin, because command lines are visible to all users. */
export type RunCommand = (file: string, args: readonly string[], input?: string) => Promise<CommandOutput>

/** Live objects in the cluster, keyed by `idOf`. */
export type LiveObjects = ReadonlyMap<string, KubeObject>

export interface ApiKind {
  readonly apiVersion: string
  readonly kind: string
  readonly isNamespaced: boolean
}

/**
 * The cluster in the runner's kubeconfig. Access is through kubectl, because it supports every authentication method.
 */
export class Cluster {
  /** API server warnings from dry runs, such as those about deprecated fields. */
  readonly warnings = new Set<string>()
  readonly #kubectl: string
  readonly #run: RunCommand
  #discovered: CommandOutput | undefined

  constructor(kubectl: string, run: RunCommand) {
    this.#kubectl = kubectl
    this.#run = run
  }

  exec(args: readonly string[], objects?: readonly KubeObject[]): Promise<CommandOutput> {
    if (objects === undefined) return this.#run(this.#kubectl, [...args, REQUEST_TIMEOUT])
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects })
    return this.#run(this.#kubectl, [...args, REQUEST_TIMEOUT, '--filename=-'], list)
  }

  /** Returns the objects that kubectl prints. Throws if it fails. */
  async execOrThrow(
    args: readonly string[],
    objects?: readonly KubeObject[],
  ): Promise<readonly KubeObject[]> {
    const ran = await this.exec(args, objects)
    if (ran.code !== 0) throw commandFailure(`kubectl ${args[0]}`, ran)
    return args.includes('--output=json') ? parseObjects(ran) : []
  }

  /** Without a group, returns the first match, which is the core group if it has the kind. */
  async kindOf(kind: string, group?: string): Promise<ApiKind | undefined> {
    const ran = (this.#discovered ??= await this.exec(['api-resources', '--no-headers']))
    for (const line of ran.stdout.split('\n')) {
      const [apiVersion = '', isNamespaced, named] = line.trim().split(/\s+/).slice(-3)
      if (named === kind && (group ?? groupOf({ apiVersion })) === groupOf({ apiVersion }))
        return { apiVersion, kind, isNamespaced: isNamespaced === 'true' }
    }
    // One broken API extension fails the whole listing, but only its own kinds are then uncertain.
    if (ran.code === 0 || (ran.stdout !== '' && !ran.stderr.includes(group ?? ''))) return undefined
    this.forgetKinds()
    throw commandFailure('kubectl api-resources', ran)
  }

  forgetKinds(): void {
    this.#discovered = undefined
  }

  /** Maps objects to the API version that is currently served. Omits those whose kind no longer exists. */
  async served(objects: readonly KubeObject[]): Promise<readonly KubeObject[]> {
    const found = []
    for (const one of objects) {
      const { apiVersion } = (await this.kindOf(one.kind, groupOf(one))) ?? {}
      if (apiVersion !== undefined) found.push({ ...refOf(one), apiVersion })
    }
    return found
  }

  /** Returns the objects that exist. */
  async get(objects: readonly KubeObject[], flags: readonly string[] = []): Promise<LiveObjects> {
    const known = new Set((await this.served(objects)).map(idOf))
    const refs = objects.filter(one => known.has(idOf(one))).map(refOf)
    const found =
      refs.length > 0
        ? await this.execOrThrow(['get', '--ignore-not-found', '--output=json', ...flags], refs)
        : []
    return new Map(found.map(one => [idOf(one), one]))
  }

  /** A namespace-scoped runner may not be allowed to read its namespace, which is then assumed to exist. */
  async hasNamespace(name: string): Promise<boolean> {
    const ran = await this.exec(['get', 'namespace', name, '--ignore-not-found', '--output=name'])
    if (ran.code === 0 || ran.stderr.includes('(Forbidden)')) return ran.code !== 0 || ran.stdout !== ''
    throw commandFailure('kubectl get', ran)
  }

  apply(objects: readonly KubeObject[], manager: string, isForced = false): Promise<CommandOutput> {
    const args = ['apply', '--server-side', `--field-manager=${manager}`, '--output=name']
    return this.exec([...args, `--force-conflicts=${isForced}`], objects)
  }

  /** Runs a server-side dry run. `pastConflicts` shows the result as if no other field manager conflicted. */
  async dryRun(
    objects: readonly KubeObject[],
    manager: string,
    pastConflicts = false,
  ): Promise<CommandOutput> {
    const args = ['apply', '--server-side', `--field-manager=${manager}`, '--dry-run=server', '--output=json']
    const ran = await this.exec([...args, MANAGED_FIELDS, `--force-conflicts=${pastConflicts}`], objects)
    for (const [, text = ''] of ran.stderr.matchAll(/^Warning: (.*)/gm))
      this.warnings.add(withoutSecretData(text))
    return ran
  }

  /** Sends a JSON patch. The patch is on the command line, so it must not hold a secret. */
  patch(
    object: KubeObject,
    operations: readonly object[],
    flags: readonly string[] = [],
  ): Promise<CommandOutput> {
    return this.exec(
      ['patch', '--type=json', `--patch=${JSON.stringify(operations)}`, ...flags],
      [refOf(object)],
    )
  }
}

export function parseObjects({ stdout }: CommandOutput): readonly KubeObject[] {
  if (stdout.trim() === '') return []
  const parsed = JSON.parse(stdout) as KubeObject & { readonly items?: readonly KubeObject[] }
  return parsed.kind === 'List' ? (parsed.items ?? []) : [parsed]
}

export function commandFailure(
  program: string,
  { code, stderr }: CommandOutput,
  address?: string,
): EngineFailure {
  const output = withoutSecretData(stderr).replaceAll(/^(Warning: |[EWI]\d{4} |level=(WARN|INFO) ).*\n/gm, '')
  return failure({
    ...tailDiagnostic(`${program} exited with code ${code}`, output),
    ...(address && { address }),
  })
}
