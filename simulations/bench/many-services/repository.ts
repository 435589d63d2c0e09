import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'

export const ROOT = '/co'
export const SHARED = 'shared'
export const ENVIRONMENTS = ['dev', 'staging', 'prod'] as const
const TEAMS = 10
const KEYS = { shared: 30, base: 120, environment: 30 }
/** The keys of a ConfigSet have these types in turn. */
const TYPES = ['integer', 'boolean', 'string'] as const
const GUARDED = { uses: 'guarded', with: { waves: [1, '100%'], bake: '1s' } }

/** The number of a service, or the owner of the ConfigSet that all groups use. */
export type Owner = number | typeof SHARED
export type Environment = (typeof ENVIRONMENTS)[number]

export interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: object
  readonly spec: object
}

/** What commits have changed. It is plain data, so that a company can be stored. */
export interface Commits {
  count: number
  /** The changed entries of each owner's main ConfigSet. */
  readonly entries: Record<string, Readonly<Record<string, number>>>
}

export const range = (length: number): number[] => Array.from({ length }, (_, index) => index)
export const namespaceOf = (service: number): string => `${ROOT}/${nameOf(service)}`
export const groupOf = (service: number, environment: Environment): string =>
  `${nameOf(service)}-${environment}`

/** Returns the path and name of a service's key that no commit changes. */
export function switchOf(service: number): string {
  return `${namespaceOf(service)}/base/${keyOf(nameOf(service), KEYS.base - TYPES.length)}`
}

export function manifestOf(kind: string, metadata: object, spec: object): Manifest {
  return { apiVersion: 'konorkestra/v1', kind, metadata, spec }
}

/** The manifests of a company: one file for each service, and one with the shared ConfigSet and the Policy. */
export class Repository {
  readonly services: number
  readonly commits: Commits
  /** How long a change stays in staging before production takes it. */
  soak = '0s'

  constructor(services: number, commits: Commits = { count: 0, entries: {} }) {
    this.services = services
    this.commits = commits
  }

  /** Gives one key of the owner's main ConfigSet a value that it never had. Returns the revert. */
  commit(owner: Owner): () => void {
    const { entries } = this.commits
    const before = entries[owner] ?? {}
    const count = ++this.commits.count
    const key = keyOf(nameOf(owner), TYPES.length * (count % 7))
    entries[owner] = { ...before, [key]: 1_000 + count }
    return () => void (entries[owner] = before)
  }

  /** The ConfigSet that commits change. */
  mainSet(owner: Owner): Manifest {
    const [path, keys] =
      owner === SHARED ? [`${ROOT}/${SHARED}`, KEYS.shared] : [`${namespaceOf(owner)}/base`, KEYS.base]
    const entries = { ...entriesOf(nameOf(owner), keys, path), ...this.commits.entries[owner] }
    return manifestOf('ConfigSet', { path }, { entries })
  }

  policy(spec: object = GUARDED): Manifest {
    return manifestOf('Policy', { name: 'company', namespace: ROOT }, spec)
  }

  sets(service: number): Manifest[] {
    const paths = ENVIRONMENTS.map(environment => `${namespaceOf(service)}/${environment}`)
    return [
      this.mainSet(service),
      ...paths.map(path =>
        manifestOf('ConfigSet', { path }, { entries: entriesOf('env', KEYS.environment, path) }),
      ),
    ]
  }

  groups(service: number): Manifest[] {
    const namespace = namespaceOf(service)
    return ENVIRONMENTS.map((environment, index) => {
      const sets = [`${ROOT}/${SHARED}`, `${namespace}/base`, `${namespace}/${environment}`]
      const upstream = ENVIRONMENTS[index - 1]
      const soak = environment === 'prod' ? this.soak : '0s'
      const order = upstream && { after: { groups: [groupOf(service, upstream)], soak } }
      const metadata = { name: groupOf(service, environment), namespace }
      return manifestOf('Group', metadata, { sets, policy: 'company', ...order })
    })
  }

  namespace(service: number, more: object = {}): Manifest {
    const roles = { publisher: [`team${service % TEAMS}`] }
    return manifestOf('Namespace', { path: namespaceOf(service) }, { roles, ...more })
  }

  /** The service's Schema, and its Namespace, which enforces it. */
  rules(service: number): Manifest[] {
    const path = `${namespaceOf(service)}/schema`
    const properties = { ...typesOf(nameOf(service), KEYS.base), ...typesOf('env', KEYS.environment) }
    return [
      manifestOf('Schema', { path }, { schema: { type: 'object', properties } }),
      this.namespace(service, { schema: path }),
    ]
  }

  /** Updates the owners' files in a directory, by default those of all owners. */
  write(directory: string, owners: readonly Owner[] = [SHARED, ...range(this.services)]): void {
    mkdirSync(directory, { recursive: true })
    for (const owner of owners) {
      const manifests =
        owner === SHARED
          ? [this.mainSet(SHARED), this.policy()]
          : [...this.rules(owner), ...this.sets(owner), ...this.groups(owner)]
      writeFileSync(fileOf(directory, owner), manifests.map(one => stringify(one)).join('---\n'))
    }
  }
}

export function fileOf(directory: string, owner: Owner): string {
  return join(directory, `${nameOf(owner)}.yaml`)
}

function nameOf(owner: Owner): string {
  return owner === SHARED ? SHARED : `service${owner}`
}

function keyOf(prefix: string, index: number): string {
  return `${prefix}.setting-${index}`
}

/** The strings contain the path, so that no two ConfigSets share a blob. */
function entriesOf(prefix: string, count: number, path: string): object {
  const valueAt = (index: number): unknown =>
    [index, true, `https://api.example.com${path}/${index}`][index % TYPES.length]
  return Object.fromEntries(range(count).map(index => [keyOf(prefix, index), valueAt(index)]))
}

function typesOf(prefix: string, count: number): object {
  return Object.fromEntries(
    range(count).map(index => [keyOf(prefix, index), { type: TYPES[index % TYPES.length] }]),
  )
}
