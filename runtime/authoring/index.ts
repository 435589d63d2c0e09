/** The package `konorkestra/policy`: policies in TypeScript, checked and played in a unit test. */
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { TypedMachine } from '../../policies/kit/typed-machine.ts'
import type { Scenario } from '../../policies/vocabulary/policy-definition.ts'
import type { PolicyVerdict } from '../core/contract/verdict-views.ts'
import { policy as policyKind } from '../core/kinds/policy/policy.ts'
import { checkJson } from '../core/manifest/check-entries.ts'
import type { PolicyDocument } from '../core/manifest/manifest-document.ts'
import { API_VERSION } from '../core/manifest/schemas.ts'
import { validateDocument } from '../core/manifest/validate-document.ts'
import { playScenarios, proveDocuments } from '../core/model-checker/prove-documents.ts'

export type { Action, EventName, Guard } from '../../policies/kit/typed-machine.ts'
export type { PolicyVerdict, Scenario }

/** The manifest of a policy: as JSON it is what `konor apply -f` takes. */
export interface Policy {
  readonly apiVersion: string
  readonly kind: 'Policy'
  readonly metadata: { readonly name: string }
  readonly spec: object
}

export interface PolicyDraft<Machine, Option extends string> {
  readonly name: string
  /** Options that guards, offers and delays name. */
  readonly with?: Readonly<Record<Option, CborValue>>
  // The first branch is never taken: TypeScript infers the names of the states from it, and checks by the second.
  readonly machine: [Machine] extends [never] ? Machine : NoInfer<TypedMachine<Machine, Option>>
  /** Central plays them when the policy is declared. */
  readonly scenarios?: readonly Scenario[]
  /** Why it is to be used although it is refuted. */
  readonly unverified?: string
}

/** A policy with a machine of its own. Throws `KONOR_MANIFEST_INVALID` for what central would not read. */
export function definePolicy<const Machine, Option extends string = never>({
  name,
  ...spec
}: PolicyDraft<Machine, Option>): Policy {
  const policy = { apiVersion: API_VERSION, kind: 'Policy', metadata: { name }, spec } as const
  documentOf(policy)
  return policy
}

/** What `konor policy check` finds. A policy that is refuted is an answer, not an error. */
export async function checkPolicy(policy: Policy): Promise<PolicyVerdict> {
  const [found] = (await proveDocuments([documentOf(policy)], goOn)).policies
  if (found === undefined) throw new TypeError(`${policy.metadata.name} was not verified`)
  return found
}

/**
 * Plays scenarios as `konor policy test` does: the given ones, or else those of the policy. Rejects with
 * `KONOR_POLICY_REFUTED` and the sentences that did not come true, so any test runner shows them.
 */
export async function testPolicy(policy: Policy, ...scenarios: readonly Scenario[]): Promise<void> {
  const document = documentOf(
    scenarios.length === 0 ? policy : { ...policy, spec: { ...policy.spec, scenarios } },
  )
  const results = await playScenarios(document, goOn)
  if (results.length === 0)
    throw new KonorError(
      'KONOR_MANIFEST_INVALID',
      `the policy ${document.name} has no scenarios: add at least one`,
    )
  const failed = results.flatMap(({ name, passed, problem }) => (passed ? [] : [`"${name}": ${problem}`]))
  if (failed.length > 0)
    throw new KonorError('KONOR_POLICY_REFUTED', `the policy ${document.name} fails ${failed.join('; ')}`)
}

const goOn = (): Promise<void> => Promise.resolve()

function documentOf(policy: Policy): PolicyDocument {
  // JSON would leave out a function without a word, and a transition would lose its guard.
  const unfit = checkJson(policy, [])
  const read =
    unfit.length > 0 ? { problems: unfit } : validateDocument(policy, { file: '', line: 1 }, [policyKind])
  if ('document' in read) return read.document as PolicyDocument
  const errors = 'problems' in read ? read.problems : [read.unavailable]
  const told = errors.map(({ pointer, message }) => `${pointer}: ${message}`).join('\n')
  throw new KonorError(
    'KONOR_MANIFEST_INVALID',
    `the policy ${policy.metadata.name} is not valid:\n${told}`,
    { errors },
  )
}
