import { join } from 'node:path'
import { isName, NAME_LENGTH_MAX } from '../../../actors/domain/names.ts'
import type { Entries } from '../../../agent/run/entries-as-environment.ts'
import type { ManifestSource } from '../../core/manifest/manifest-document.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { yamlText } from '../../lib/text/yaml-text.ts'
import { invalidValue, usageError } from '../arguments.ts'
import type { NamespaceUse } from './service-namespace.ts'

const NAME_RULE = 'lowercase letters, digits, "-", "." and "_", with a letter or digit at each end'

export interface Environment {
  readonly name: string
  readonly group: string
  /** The ConfigSet with the values of this environment alone. */
  readonly path: string
}

/** The names of a service's resources. */
export interface Service {
  readonly name: string
  readonly basePath: string
  /** In the order that a change reaches them. */
  readonly environments: readonly Environment[]
}

/** `list` is the argument of `--environments`. Throws `KONOR_CLI_USAGE`. */
export function serviceNamed(name: string, list: string): Service {
  if (!isName(name))
    throw usageError(`${JSON.stringify(name)} is not a valid service name: use ${NAME_RULE}`, {
      help: 'The name comes before the files, as in: konor init shop .env',
    })
  const names = list.split(',').map(one => one.trim())
  if (!names.every(isName))
    throw invalidValue('--environments', `names with commas between them, each of ${NAME_RULE}`, list)
  if (new Set(names).size < names.length) throw usageError('--environments: name each environment only once')
  if (names.includes('base'))
    throw usageError(`--environments: base is reserved, because /${name}/base has the shared values`)
  const environments = names.map(one => ({ name: one, group: `${name}-${one}`, path: `/${name}/${one}` }))
  if (!environments.every(({ group }) => isName(group)))
    throw usageError(`the service name is too long: NAME-ENV may have at most ${NAME_LENGTH_MAX} characters`)
  return { name, basePath: `/${name}/base`, environments }
}

interface Contents {
  /** The entries by the path of their ConfigSet, with every secret sealed. */
  readonly sets: ReadonlyMap<string, Entries>
  readonly namespace: NamespaceUse
  /** Whether an entry is a map, such as a section. Sealing hides that in `sets`. */
  readonly hasMaps?: boolean
}

/** Returns one file for the shared values, and one for each environment. */
export function serviceManifests(service: Service, dir: string, contents: Contents): ManifestSource[] {
  return [
    { file: join(dir, `${service.name}-base.yaml`), text: baseText(service, contents) },
    ...service.environments.map((environment, at) => ({
      file: join(dir, `${environment.group}.yaml`),
      text: environmentText(service, environment, service.environments[at - 1], contents),
    })),
  ]
}

function baseText({ name, basePath }: Service, { sets, namespace }: Contents): string {
  const base = `# The values of ${name} in every environment. A change here reaches the environments in order.
${configSetText(basePath, sets.get(basePath))}`
  if (namespace === 'none' || namespace === 'existing') return base
  const team = `---
apiVersion: konorkestra/v1
kind: Team
metadata: { name: ${scalar(name)} }
spec: { members: [] }
`
  return `${base}---
# Who may change ${name}. To add a colleague: konor key create ana --team ${name}
apiVersion: konorkestra/v1
kind: Namespace
metadata: { path: /${name} }
spec:
  roles: { admin: [${scalar(name)}] }
  approvals: 0
${namespace === 'new' ? '' : team}`
}

function configSetText(path: string, entries: Entries = {}): string {
  const sealing = Object.values(entries).some(isSealed)
    ? `# A $sealed value is encrypted, so you can commit it. To replace one: konor seal value ${path} KEY=@FILE\n`
    : ''
  const values = Object.keys(entries).length === 0 ? ' {}\n' : `\n${indented(yamlText(entries))}`
  return `${sealing}apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: ${path} }
spec:
  entries:${values}`
}

function indented(yaml: string): string {
  return yaml.replaceAll(/(^|\n)(?=[^\n])/g, '$1    ')
}

function environmentText(
  { name, basePath }: Service,
  { name: environment, group, path }: Environment,
  previous: Environment | undefined,
  { sets, namespace, hasMaps = false }: Contents,
): string {
  const after =
    previous === undefined
      ? ''
      : `  after: { groups: [${scalar(previous.group)}] } # a change must commit there first\n`
  const merge = hasMaps ? `  merge: deep # ${path} can override one setting of a section\n` : ''
  return `# The values for ${environment} alone, such as its database. They override ${basePath}.
${configSetText(path, sets.get(path))}---
# The nodes that run ${name} in ${environment}.
apiVersion: konorkestra/v1
kind: Group
metadata: { name: ${scalar(group)}${namespace === 'none' ? '' : `, namespace: /${name}`} }
spec:
  sets: [${basePath}, ${path}]
${merge}  policy: guarded-strict # one node first, then waves. A crash or failed requests roll the change back
  processes: [${scalar(name)}] # what each node must run
${after}`
}

/** Quotes a name such as `2048` or `no`. */
function scalar(name: string): string {
  return yamlText(name).trimEnd()
}
