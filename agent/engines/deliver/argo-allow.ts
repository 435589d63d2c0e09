import { argoOf, type DeliveryOptions } from '../../../actors/domain/delivery.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { failure } from '../kubernetes/objects.ts'
import { ARGO_NAMESPACE_DEFAULT, OWN_CLUSTER, PROJECT_DEFAULT } from './application.ts'

const KEYS = ['project', 'namespace', 'destination', 'path'] as const
/** Argo CD's name for the cluster in which it runs. */
const OWN_CLUSTER_NAME = 'in-cluster'

type Key = (typeof KEYS)[number]

/** One `--argocd-allow` rule. An omitted key matches everything. */
export type ArgoRule = Readonly<Partial<Record<Key, string>>>

/**
 * Parses `project=shop,path=/shop`, with commas or spaces as separators. Throws `KONOR_CLI_USAGE` for any other form.
 * A list in an environment variable is split at commas, so each rule must name a project. A fragment of a rule then
 * allows nothing.
 */
export function parseArgoRule(text: string): ArgoRule {
  const refusal = new KonorError(
    'KONOR_CLI_USAGE',
    `--argocd-allow: expected "project=NAME", optionally with " namespace=NAME", " destination=CLUSTER" and " path=/PATH", got ${JSON.stringify(text)}`,
  )
  const rule: Partial<Record<Key, string>> = {}
  for (const part of text.trim().split(/[,\s]+/)) {
    const [, name, value = ''] = /^(\w+)=(.+)$/.exec(part) ?? []
    const key = KEYS.find(one => one === name)
    if (key === undefined || key in rule || (key === 'path' && !/^\/[^*]*$/.test(value))) throw refusal
    rule[key] = value === OWN_CLUSTER ? OWN_CLUSTER_NAME : value
  }
  if (rule.project === undefined) throw refusal
  return rule
}

/** Throws unless a rule allows the operation. Without rules, every operation is allowed. */
export function refuseDisallowed(
  rules: readonly ArgoRule[],
  path: string,
  deliver: DeliveryOptions | undefined,
): void {
  if (rules.length === 0) return
  // The runner may create Applications, so a plain offer could contain one for any project.
  if (deliver === undefined)
    throw failure({
      summary: 'this runner uses --argocd-allow, so it accepts only offers with deliver',
      detail: 'Assign the offer to a different runner group',
    })
  const argo = argoOf(deliver)
  if (argo === undefined) return
  const {
    project = PROJECT_DEFAULT,
    namespace = ARGO_NAMESPACE_DEFAULT,
    destination: given = OWN_CLUSTER,
  } = argo
  const destination = given === OWN_CLUSTER ? OWN_CLUSTER_NAME : given
  const allows = (rule: ArgoRule): boolean =>
    matches(rule.project, project) &&
    matches(rule.namespace, namespace) &&
    matches(rule.destination, destination) &&
    `${path}/`.startsWith(`${rule.path ?? ''}/`.replace(/\/+$/, '/'))
  if (rules.some(allows)) return
  throw failure({
    summary: `this runner does not allow the Argo CD project ${project} with namespace ${namespace} and destination ${destination} for ${path}`,
    detail: "Change deliver.argocd in the offer, or ask the runner's operator for an --argocd-allow rule",
  })
}

/** A `*` in the pattern matches any characters. */
function matches(pattern: string | undefined, value: string): boolean {
  const parts = (pattern ?? '*').split('*').map(part => part.replaceAll(/\W/g, '\\$&'))
  return new RegExp(`^${parts.join('.*')}$`).test(value)
}
