import { type EngineFailure, lastWords } from '../engine.ts'
import { failure, groupOf, idOf, type KubeObject, refOf } from './objects.ts'
import { withoutSecretData } from './refusals.ts'

const REQUEST_TIMEOUT = '--request-timeout=60s'
/** Without this flag kubectl leaves `metadata.managedFields` out. */
export const MANAGED_FIELDS = '--show-managed-fields'

export interface Ran {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Runs a program to its end. Objects go to its standard input: everybody can read a command line. */
export type Run = (file: string, args: readonly string[], input?: string) => Promise<Ran>

/** Objects as the cluster has them, by `idOf`. */
export type Live = ReadonlyMap<string, KubeObject>

export interface ApiKind {
  readonly apiVersion: string
  readonly kind: string
  readonly isNamespaced: boolean
}

/** The cluster that the runner's kubeconfig names. kubectl speaks to it, since it knows every way to sign in. */
export class Cluster {
  /** The warnings of the API server in dry runs, such as those about deprecated fields. */
  readonly warnings = new Set<string>()
  readonly #kubectl: string
  readonly #run: Run
  #discovered: Ran | undefined

  constructor(kubectl: string, run: Run) {
    this.#kubectl = kubectl
    this.#run = run
  }

  ask(args: readonly string[], objects?: readonly KubeObject[]): Promise<Ran> {
    if (objects === undefined) return this.#run(this.#kubectl, [...args, REQUEST_TIMEOUT])
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects })
    return this.#run(this.#kubectl, [...args, REQUEST_TIMEOUT, '--filename=-'], list)
  }

  /** The objects that kubectl prints. Throws where it fails. */
  async must(args: readonly string[], objects?: readonly KubeObject[]): Promise<readonly KubeObject[]> {
    const ran = await this.ask(args, objects)
    if (ran.code !== 0) throw refusalOf(`kubectl ${args[0]}`, ran)
    return args.includes('--output=json') ? printed(ran) : []
  }

  /** Without a group, the first that has such a kind, which is the core group where that has it. */
  async kindOf(kind: string, group?: string): Promise<ApiKind | undefined> {
    const ran = (this.#discovered ??= await this.ask(['api-resources', '--no-headers']))
    for (const line of ran.stdout.split('\n')) {
      const [apiVersion = '', isNamespaced, named] = line.trim().split(/\s+/).slice(-3)
      if (named === kind && (group ?? groupOf({ apiVersion })) === groupOf({ apiVersion }))
        return { apiVersion, kind, isNamespaced: isNamespaced === 'true' }
    }
    // One broken extension fails the whole list. Only a kind of that extension is in doubt then.
    if (ran.code === 0 || (ran.stdout !== '' && !ran.stderr.includes(group ?? ''))) return undefined
    this.forgetKinds()
    throw refusalOf('kubectl api-resources', ran)
  }

  forgetKinds(): void {
    this.#discovered = undefined
  }

  /** An object of long ago in the version that is served today; none where its kind is no more. */
  async served(objects: readonly KubeObject[]): Promise<readonly KubeObject[]> {
    const found = []
    for (const one of objects) {
      const { apiVersion } = (await this.kindOf(one.kind, groupOf(one))) ?? {}
      if (apiVersion !== undefined) found.push({ ...refOf(one), apiVersion })
    }
    return found
  }

  /** Those of them that exist. */
  async get(objects: readonly KubeObject[], flags: readonly string[] = []): Promise<Live> {
    const known = new Set((await this.served(objects)).map(idOf))
    const refs = objects.filter(one => known.has(idOf(one))).map(refOf)
    const found =
      refs.length > 0 ? await this.must(['get', '--ignore-not-found', '--output=json', ...flags], refs) : []
    return new Map(found.map(one => [idOf(one), one]))
  }

  /** A runner whose rights end at its namespace may not look at that; it is there then. */
  async hasNamespace(name: string): Promise<boolean> {
    const ran = await this.ask(['get', 'namespace', name, '--ignore-not-found', '--output=name'])
    if (ran.code === 0 || ran.stderr.includes('(Forbidden)')) return ran.code !== 0 || ran.stdout !== ''
    throw refusalOf('kubectl get', ran)
  }

  apply(objects: readonly KubeObject[], manager: string, isForced = false): Promise<Ran> {
    const args = ['apply', '--server-side', `--field-manager=${manager}`, '--output=name']
    return this.ask([...args, `--force-conflicts=${isForced}`], objects)
  }

  /** What the server would make of them. `pastConflicts` shows that as if no other manager were in the way. */
  async dryRun(objects: readonly KubeObject[], manager: string, pastConflicts = false): Promise<Ran> {
    const args = ['apply', '--server-side', `--field-manager=${manager}`, '--dry-run=server', '--output=json']
    const ran = await this.ask([...args, MANAGED_FIELDS, `--force-conflicts=${pastConflicts}`], objects)
    for (const [, text = ''] of ran.stderr.matchAll(/^Warning: (.*)/gm))
      this.warnings.add(withoutSecretData(text))
    return ran
  }

  /** Sends a JSON patch. The patch is on the command line, so it must not hold a secret. */
  patch(object: KubeObject, operations: readonly object[], flags: readonly string[] = []): Promise<Ran> {
    return this.ask(
      ['patch', '--type=json', `--patch=${JSON.stringify(operations)}`, ...flags],
      [refOf(object)],
    )
  }
}

export function printed({ stdout }: Ran): readonly KubeObject[] {
  if (stdout.trim() === '') return []
  const said = JSON.parse(stdout) as KubeObject & { readonly items?: readonly KubeObject[] }
  return said.kind === 'List' ? (said.items ?? []) : [said]
}

export function refusalOf(program: string, { code, stderr }: Ran, address?: string): EngineFailure {
  const words = withoutSecretData(stderr).replaceAll(/^(Warning: |[EWI]\d{4} |level=(WARN|INFO) ).*\n/gm, '')
  return failure({ ...lastWords(`${program} exited with code ${code}`, words), ...(address && { address }) })
}
