// Checks across the documents of one job. Central runs the same checks, with its state in place of missing documents.
import { flagProblems } from '../../core/manifest/flags/check-flag.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import { isEvidentSecret, isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import { resourcesNeededBy } from '../../core/manifest/document-references.ts'
import { evaluateInline } from '../../core/manifest/evaluation.ts'
import { pointerOf } from '../../core/manifest/json-pointer.ts'
import {
  addressOfDocument,
  type ConfigSetDocument,
  type Entries,
  type ManifestDocument,
  type PlainDocument,
  plainDocumentsOfKind,
  type PolicyDocument,
} from '../../core/manifest/manifest-document.ts'
import { didYouMean } from '../../core/manifest/nearest-name.ts'
import { referencesIn } from '../../core/manifest/output-references.ts'
import { verifiedPolicies } from '../../core/model-checker/verified-policies.ts'
import { rejectInvalidValues, withDefaults } from '../../platform/offers/form-values.ts'
import { kindOf } from '../../../actors/domain/address.ts'
import { cycleThrough } from '../../core/kinds/group/order.ts'
import { mergeViolations, type Issue, schemaViolations } from './schema-findings.ts'
import { formWithFixed } from '../../platform/offers/fixed-values.ts'

export interface Finding extends Issue {
  readonly document: ManifestDocument
}

type Documents = readonly ManifestDocument[]

/** Returns the findings of all documents, in their order. */
export async function collectFindings(documents: Documents): Promise<readonly Finding[]> {
  const declared = new Set<string>([
    ...documents.map(addressOfDocument),
    // A deployment publishes its outputs as the ConfigSet at its path.
    ...plainDocumentsOfKind(documents, 'deployment').map(({ name }) => `configset${name}`),
  ])
  const findings: Finding[] = []
  for (const document of documents) {
    const issues = [...(await checkDocument(document, documents)), ...missingResources(document, declared)]
    for (const issue of issues) findings.push({ ...issue, document })
  }
  return findings
}

async function checkDocument(document: ManifestDocument, all: Documents): Promise<readonly Issue[]> {
  switch (document.kind) {
    case 'ConfigSet':
      return [
        ...flagProblems(document.entries, ['spec', 'entries']),
        ...schemaViolations(document, all),
        ...entryWarnings(document),
      ]
    case 'Group':
      return [...orderCycles(document.name, all), ...mergeViolations(document, all)]
    case 'Policy':
      return policyIssues(document, all)
    case 'Plain':
      return document.of === 'deployment' ? formViolations(document, all) : []
  }
}

function missingResources(document: ManifestDocument, declared: ReadonlySet<string>): readonly Issue[] {
  return resourcesNeededBy(document)
    .filter(({ to }) => !declared.has(to))
    .map(({ to, pointer }) => {
      const builtIn = [...builtInPolicies.keys()].map(name => `policy/${name}`)
      const similar = [...declared, ...builtIn].filter(one => one.startsWith(`${kindOf(to)}/`))
      const message = `${to} is not in these files, so central must already have it${didYouMean(to, similar)}`
      return { pointer, message, isWarning: true }
    })
}

function orderCycles(name: string, all: Documents): readonly Issue[] {
  const before = new Map(
    all.flatMap(one => (one.kind === 'Group' ? [[one.name, one.after?.groups ?? []]] : [])),
  )
  const cycle = cycleThrough(name, group => before.get(group) ?? [])
  return cycle === undefined ? [] : [{ pointer: '/spec/after', message: `the groups form a cycle: ${cycle}` }]
}

function entryWarnings({ path, entries, origin: { asides = [] } }: ConfigSetDocument): readonly Issue[] {
  const secrets = Object.keys(entries)
    .filter(key => isLikelySecret(key, entries[key]))
    .map(key => ({
      pointer: pointerOf(['spec', 'entries', key]),
      message: `looks like a secret in plain text: encrypt it with konor seal value ${path} KEY=@FILE`,
      isAdvisory: !isEvidentSecret(key, entries[key]),
    }))
  const others = asides
    .filter(({ pointer }) => pointer.startsWith('/spec/entries/'))
    .map(({ pointer, message }) => ({ pointer, message }))
  return [...others, ...secrets].map(issue => ({ ...issue, isWarning: true }))
}

async function policyIssues(policy: PolicyDocument, all: Documents): Promise<readonly Issue[]> {
  const policies = all.filter(one => one.kind === 'Policy')
  // A policy that only central has is assumed to end the chain.
  const named = (name: string) =>
    policies.find(one => one.name === name) ?? { name, uses: 'eventual', with: {} }
  try {
    resolvePolicy(policy, named)
  } catch (thrown) {
    return [{ pointer: '/spec/with/then', message: konorError(thrown).message }]
  }
  try {
    const [checked] = (await verifiedPolicies([policy], async () => {})) as readonly PolicyDocument[]
    const { bounded, remarks: issues = [] } = checked ?? {}
    const messages = [...(bounded === undefined ? [] : [`not fully verified: ${bounded}`]), ...issues]
    return messages.map(message => ({ pointer: '/spec/machine', message, isWarning: true }))
  } catch (thrown) {
    const { errors, message } = konorError(thrown)
    return [{ pointer: errors[0]?.pointer ?? '/spec/scenarios', message }]
  }
}

/** A deployment may stay on an older version of its offer, so a mismatch with this version is only a warning. */
function formViolations({ spec }: PlainDocument, all: Documents): readonly Issue[] {
  const offer = plainDocumentsOfKind(all, 'offer').find(({ name }) => name === spec['uses'])
  const form = offer?.spec['form'] as Entries | undefined
  if (offer === undefined || form === undefined || spec['version'] !== undefined) return []
  const values = withDefaults(form, spec['with'] ?? {}) as Entries
  // The labels of a Namespace choose the engine entry, so any entry may apply.
  const engines = offer.spec['engines'] as readonly { readonly values?: Entries }[]
  const relaxed = engines.reduce((left, engine) => formWithFixed(left, engine.values), form)
  try {
    rejectInvalidValues(evaluateInline, offer.name, relaxed, values, { open: referencesIn(values).needs })
    return []
  } catch (thrown) {
    return konorError(thrown).errors.map(({ pointer = '/spec/with', message }) => ({
      pointer,
      message: `${message} (form of offer ${offer.name})`,
      isWarning: true,
    }))
  }
}

function konorError(thrown: unknown): KonorError {
  if (thrown instanceof KonorError && !thrown.spec.retryable) return thrown
  throw thrown
}
