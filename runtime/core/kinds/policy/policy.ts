import { optionNamed } from '../../../../actors/domain/policy-options.ts'
import { builtInPolicies, RESERVED_POLICY_NAMES } from '../../../../policies/built-in.ts'
import { checkMachine, type OfferParameter, offersIn } from '../../../../policies/kit/check-machine.ts'
import type { PolicyMachine } from '../../../../policies/kit/policy-statechart.ts'
import { isFields, plainMachine } from '../../../../policies/kit/plain-machine.ts'
import type { PolicyDefinition, Scenario } from '../../../../policies/vocabulary/policy-definition.ts'
import type { PolicyView } from '../../contract/views.ts'
import { policiesVerdictSchema } from '../../contract/verdict-views.ts'
import { policySchema } from '../../contract/policy-views.ts'
import type { Checks, DocumentText } from '../../manifest/document-kind.ts'
import { pointerOf, type Step } from '../../manifest/json-pointer.ts'
import { array, closed, mapOf, text } from '../../manifest/json-schema.ts'
import type { PolicyDocument } from '../../manifest/manifest-document.ts'
import { didYouMean } from '../../manifest/nearest-name.ts'
import type { Problem } from '../../manifest/problems.ts'
import { nameSchema } from '../../manifest/schemas.ts'
import { defineKind, type Kind } from '../kind.ts'
import { yamlSection } from '../describe-section.ts'
import { namespaceColumn, sourceColumn } from '../plain-kind.ts'
import { anyWave, waveList, waveSize } from '../../../../policies/kit/option-schemas.ts'

const sentences = { anyOf: [{ type: 'string' }, array(text())] }

/**
 * Central runs a policy's scenarios when it is declared. These limit the scenarios per policy and the nodes per
 * scenario.
 */
const SCENARIOS_MAX = 100
const SCENARIO_NODES_MAX = 1_000

/** A test of a policy, written in sentences. See the guide on policies. */
const scenario = closed({
  name: text(),
  given: {
    anyOf: [
      { type: 'integer', minimum: 0, maximum: SCENARIO_NODES_MAX },
      { ...array(mapOf(text())), maxItems: SCENARIO_NODES_MAX },
    ],
  },
  steps: array(closed({}, { when: sentences, then: sentences })),
})

const specSchema = closed(
  {},
  {
    uses: nameSchema,
    with: { type: 'object' },
    machine: { type: 'object', description: 'a custom statechart, as an alternative to `uses`' },
    unverified: {
      ...text('the reason for using the policy although it fails its check'),
      minLength: 1,
      maxLength: 1_000,
    },
    scenarios: { ...array(scenario), maxItems: SCENARIOS_MAX },
  },
)

/** A Policy names one of the policies in `known` with options, or defines a custom statechart. */
export function policyKind(known: ReadonlyMap<string, Pick<PolicyDefinition, 'options' | 'check'>>): Kind {
  return defineKind<PolicyView>({
    kind: 'Policy',
    singular: 'policy',
    plural: 'policies',
    namedBy: 'name',
    isOwnable: true,
    spec: specSchema,
    read: ({ name, labels, spec, origin }: DocumentText<PolicySpec>) => ({
      kind: 'Policy',
      name,
      labels,
      uses: spec.uses ?? (spec.machine === undefined ? '' : 'machine'),
      with: spec.with ?? {},
      ...(spec.machine === undefined ? {} : { machine: plainMachine({ ...spec.machine }, spec.with ?? {}) }),
      ...(spec.unverified === undefined ? {} : { unverified: spec.unverified }),
      ...(spec.scenarios === undefined ? {} : { scenarios: spec.scenarios }),
      origin,
    }),
    check: (document: PolicyDocument, checks, { spec }: DocumentText<PolicySpec>) =>
      // Check the statechart as written, so that problems map to source lines.
      checkPolicy({ ...document, ...(spec.machine && { machine: spec.machine }) }, known, checks),
    components: { Policy: policySchema, PolicyVerdict: policiesVerdictSchema },
    routes: {
      list: (control, page) => control.policies(page),
      one: (control, name) => control.policy(name),
      summaries: {
        list: 'List built-in and custom policies',
        one: 'Get a policy with its statechart',
        remove: 'Delete a custom policy',
      },
    },
    nameOf: policy => policy.name,
    columns: [
      { title: 'NAME', cell: policy => policy.name },
      { title: 'USES', cell: policy => policy.uses },
      { title: 'BUILT-IN', cell: policy => policy.builtIn },
      { title: 'WITH', cell: policy => JSON.stringify(policy.with) },
      {
        title: 'VERIFICATION',
        cell: policy => (policy.unverified ? 'unverified' : policy.bounded ? 'bounded' : ''),
      },
      { title: 'DIGEST', cell: policy => policy.digest, wide: true },
      sourceColumn,
      namespaceColumn,
    ],
    parts: [yamlSection('Machine', (policy: PolicyView) => policy.machine)],
  })
}

export const policy = policyKind(builtInPolicies)

interface PolicySpec extends Partial<Pick<PolicyDocument, 'uses' | 'with' | 'machine' | 'unverified'>> {
  readonly scenarios?: readonly Scenario[]
}

/** The schema of the `then` option has validated this shape. */
interface PolicyUse {
  readonly uses: string
  readonly with?: PolicyDocument['with']
}

function checkPolicy(
  document: PolicyDocument,
  known: ReadonlyMap<string, Pick<PolicyDefinition, 'options' | 'check'>>,
  checks: Checks,
): readonly Problem[] {
  const { name, uses, machine, with: options } = document
  if (RESERVED_POLICY_NAMES.includes(name)) {
    return [{ pointer: '/metadata/name', message: 'this name is reserved for a built-in policy' }]
  }
  if (machine !== undefined) return checkCustomMachine(document, machine, known, checks)
  if (uses === '') return [{ pointer: '/spec', message: 'expected `uses` or a custom `machine`' }]
  return checkUse({ uses, with: options }, [], known, checks)
}

/** Validates a built-in policy and its options, including the policy nested in `then`. */
function checkUse(
  { uses, with: options = {} }: PolicyUse,
  at: readonly Step[],
  known: ReadonlyMap<string, Pick<PolicyDefinition, 'options' | 'check'>>,
  checks: Checks,
): readonly Problem[] {
  const used = known.get(uses)
  if (used === undefined) {
    const names = [...known.keys()]
    const message = `unknown policy; expected one of ${names.join(', ')}${didYouMean(uses, names)}`
    return [problemAt([...at, 'uses'], message)]
  }
  const within = [...at, 'with']
  const schemaProblems = checks.fits(used.options, options, pointerOf(['spec', ...within]))
  if (schemaProblems.length > 0) return schemaProblems
  const wrong = (used.check?.(options) ?? []).map(one => problemAt([...within, ...one.at], one.message))
  if (wrong.length > 0) return wrong
  const { then } = options
  const follows = typeof then === 'object' ? checkUse(then, [...within, 'then'], known, checks) : []
  return follows.length > 0 ? follows : checks.json(options, ['spec', ...within])
}

function checkCustomMachine(
  { uses, with: options }: PolicyDocument,
  machine: PolicyMachine,
  policies: ReadonlyMap<string, Pick<PolicyDefinition, 'options' | 'check'>>,
  checks: Checks,
) {
  if (uses !== 'machine')
    return [problemAt(['uses'], 'expected either `uses` or a custom `machine`, not both')]
  const wrong = checkMachine(machine, options).map(({ at, message, actual: written = '', known = [] }) =>
    problemAt(['machine', ...at], `${message}${didYouMean(written, known)}`),
  )
  if (wrong.length > 0) return wrong
  const { then } = options
  const problems = [
    ...offersIn(machine, options).flatMap(offer => checkWaves(offer, options, checks)),
    ...(isFields(then) && typeof then['uses'] === 'string'
      ? checkUse(then, ['with', 'then'], policies, checks)
      : []),
  ]
  return problems.length > 0 ? problems : checks.json(options, ['spec', 'with'])
}

/** Validates the waves of an offer where they are written: in the statechart, or in the option that it names. */
function checkWaves({ name, to, at }: OfferParameter, options: PolicyDocument['with'], checks: Checks) {
  const schema = name === 'to' ? anyWave : waveSize
  const { nextOf, option = nextOf } = isFields(to) ? to : {}
  if (typeof option !== 'string') return checks.fits(schema, to, pointerOf(['spec', 'machine', ...at]))
  return checks.fits(
    nextOf === undefined ? schema : waveList,
    optionNamed(options, option),
    pointerOf(['spec', 'with', option]),
  )
}

function problemAt(steps: readonly Step[], message: string): Problem {
  return { pointer: pointerOf(['spec', ...steps]), message }
}
