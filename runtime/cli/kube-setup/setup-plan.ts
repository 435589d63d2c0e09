import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { readText } from '../text-file.ts'

export interface SecretName {
  readonly namespace: string
  readonly secret: string
}

export interface WantedKey extends SecretName {
  readonly name?: string
  readonly teams?: readonly string[]
  readonly readOnly?: boolean
  readonly operator?: boolean
  readonly expires?: string
}

export interface WantedToken extends SecretName {
  readonly group?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly ephemeral?: boolean
  readonly uses?: number
  readonly expires?: string
}

export interface PlannedBinding {
  readonly group: string
  readonly namespace: string
  readonly configMap: string
  readonly follow?: string
}

export interface CentralPods {
  readonly namespace: string
  readonly pods: readonly string[]
}

/** What the chart's `templates/setup.yaml` renders. The chart's schema has checked the fields. */
export interface SetupPlan {
  readonly keys: readonly WantedKey[]
  readonly tokens: readonly WantedToken[]
  readonly bindings: readonly PlannedBinding[]
  /** Where to read the root key, unless the command has an API key. */
  readonly central?: CentralPods
  /** The label `cluster` of the token of `kube-sync`, if the plan has that token. */
  readonly cluster?: string
  /** The team of the key of `kube-sync`, if the plan has that key. */
  readonly team?: string
}

export function readPlan(file: string): SetupPlan {
  const text = readText(file, 'the plan')
  let plan: Partial<SetupPlan> | null
  try {
    plan = JSON.parse(text) as typeof plan
  } catch {
    plan = null
  }
  if (![plan?.keys, plan?.tokens, plan?.bindings].every(list => Array.isArray(list)))
    throw invalidSetup(`${file} is not a JSON object with the lists keys, tokens and bindings`)
  const { keys, tokens } = plan as SetupPlan
  const names = [
    ...[...keys, ...tokens].map(one => `the Secret ${one.namespace}/${one.secret}`),
    ...keys.map(one => `the key ${keyOwnerOf(one)}`),
  ]
  const twice = names.find((name, index) => names.indexOf(name) !== index)
  if (twice !== undefined) throw invalidSetup(`${twice} is listed twice`)
  return plan as SetupPlan
}

/** The user who owns a key and its successors. Their names start with this name. */
export function keyOwnerOf({ name, secret, namespace }: WantedKey): string {
  return name ?? `${secret}.${namespace}`
}

export function invalidSetup(
  message: string,
  help = "Correct the chart's values, and upgrade the release.",
): KonorError {
  return new KonorError('KONOR_CLI_CONFIG_INVALID', message, { help })
}
