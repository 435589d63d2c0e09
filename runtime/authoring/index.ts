/**
 * The `konorkestra/policy` package: write policies in TypeScript, then model-check them and run their scenarios in
 * unit tests.
 */
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { TypedMachine } from '../../policies/kit/typed-machine.ts'
import type { Scenario } from '../../policies/vocabulary/policy-definition.ts'
import type { PolicyVerdict } from '../core/contract/verdict-views.ts'
import { policy as policyKind } from '../core/kinds/policy/policy.ts'
import { checkJson } from '../core/manifest/check-entries.ts'
import type { PolicyDocument } from '../core/manifest/manifest-document.ts'
import { API_VERSION } from '../core/manifest/schemas.ts'
import { validateDocument } from '../core/manifest/validate-document.ts'
import { runScenarios, modelCheckDocuments } from '../core/model-checker/check-documents.ts'

export type { Action, EventName, Guard } from '../../policies/kit/typed-machine.ts'
export type { PolicyVerdict, Scenario }

/** A Policy manifest. `konor apply -f` accepts it as JSON. */
export interface Policy {
  readonly apiVersion: string
  readonly kind: 'Policy'
  readonly metadata: { readonly name: string }
  readonly spec: object
}

export interface PolicyDraft<Machine, Option extends string> {
  readonly name: string
  /** Options that guards, offers and delays refer to. */
  readonly with?: Readonly<Record<Option, CborValue>>
  // The first branch of this type never applies. TypeScript infers the state names from it, and checks the statechart
  // against the second.
  readonly machine: [Machine] extends [never] ? Machine : NoInfer<TypedMachine<Machine, Option>>
  /** Central runs these scenarios when the policy is applied. */
  readonly scenarios?: readonly Scenario[]
  /** The reason to use the policy although the policy check refutes it. */
  readonly unverified?: string
}

/** Defines a policy with a custom statechart. Throws `KONOR_MANIFEST_INVALID` if central would reject the manifest. */
export function definePolicy<const Machine, Option extends string = never>({
  name,
  ...spec
}: PolicyDraft<Machine, Option>): Policy {
  const policy = { apiVersion: API_VERSION, kind: 'Policy', metadata: { name }, spec } as const
  documentOf(policy)
  return policy
}

/** Runs the same check as `konor policy check`. A refuted policy is a result, not an error. */
export async function checkPolicy(policy: Policy): Promise<PolicyVerdict> {
  const [found] = (await modelCheckDocuments([documentOf(policy)], noYield)).policies
  if (found === undefined) throw new TypeError(`${policy.metadata.name} was not verified`)
  return found
}

/**
 * Runs scenarios like `konor policy test`. Defaults to the policy's own scenarios. Rejects with `KONOR_POLICY_REFUTED`
 * and the failed expectations, so it works with any test runner.
 */
export async function testPolicy(policy: Policy, ...scenarios: readonly Scenario[]): Promise<void> {
  const document = documentOf(
    scenarios.length === 0 ? policy : { ...policy, spec: { ...policy.spec, scenarios } },
  )
  const results = await runScenarios(document, noYield)
  if (results.length === 0)
    throw new KonorError(
      'KONOR_MANIFEST_INVALID',
      `the policy ${document.name} has no scenarios: add at least one`,
    )
  const failed = results.flatMap(({ name, passed, problem }) => (passed ? [] : [`"${name}": ${problem}`]))
  if (failed.length > 0)
    throw new KonorError('KONOR_POLICY_REFUTED', `the policy ${document.name} fails ${failed.join('; ')}`)
}

const noYield = (): Promise<void> => Promise.resolve()

function documentOf(policy: Policy): PolicyDocument {
  // JSON would silently drop a function, and a transition would lose its guard.
  const jsonProblems = checkJson(policy, [])
  const read =
    jsonProblems.length > 0
      ? { problems: jsonProblems }
      : validateDocument(policy, { file: '', line: 1 }, [policyKind])
  if ('document' in read) return read.document as PolicyDocument
  const errors = 'problems' in read ? read.problems : [read.unavailable]
  const details = errors.map(({ pointer, message }) => `${pointer}: ${message}`).join('\n')
  throw new KonorError(
    'KONOR_MANIFEST_INVALID',
    `the policy ${policy.metadata.name} is not valid:\n${details}`,
    { errors },
  )
}
