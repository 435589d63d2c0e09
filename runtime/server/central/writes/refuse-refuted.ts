import { contextAt } from '../../../core/kernel/actor-record.ts'
import { setImmediate } from 'node:timers/promises'
import { policyAddress } from '../../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { ManifestDocument, PolicyDocument } from '../../../core/manifest/manifest-document.ts'
import { runScenarios, modelCheckDocuments } from '../../../core/model-checker/check-documents.ts'

/** Yields to the event loop, so that central keeps serving while it checks a policy. */
export const yieldToEventLoop = (): Promise<void> => setImmediate()

export function policiesAmong(documents: readonly ManifestDocument[]): readonly PolicyDocument[] {
  return documents.filter(document => document.kind === 'Policy')
}

/**
 * Model-checks custom statecharts and runs each policy's scenarios before any rollout uses them. Throws
 * `KONOR_POLICY_REFUTED` on failure. Built-in policies are checked with the product. Returns the documents with the
 * checker's remarks.
 */
export async function refuseRefuted(
  documents: readonly ManifestDocument[],
): Promise<readonly ManifestDocument[]> {
  const policies = policiesAmong(documents).filter(({ unverified }) => unverified === undefined)
  const own = policies.filter(({ machine }) => machine !== undefined)
  const { policies: verdicts } = await modelCheckDocuments(own, yieldToEventLoop)
  for (const { policy, promises } of verdicts) {
    const errors = promises.flatMap(({ name, counterExample }) =>
      counterExample === undefined
        ? []
        : [{ pointer: '/spec/machine', message: `${name}: ${counterExample.join('; ')}` }],
    )
    const [first] = errors
    if (first === undefined) continue
    throw new KonorError('KONOR_POLICY_REFUTED', `policy ${policy} failed its check: ${first.message}`, {
      errors,
    })
  }
  for (const policy of policies) await refuseFailedScenario(policy)
  return documents.map(document => {
    const found = document.kind === 'Policy' && verdicts.find(({ policy }) => policy === document.name)
    if (!found) return document
    const { bounded, warnings = [] } = found
    const remarks = warnings.map(({ message, story: trace }) =>
      trace ? `${message}: ${trace.join('; ')}` : message,
    )
    return { ...document, ...(bounded === undefined ? {} : { bounded }), remarks }
  })
}

/** Returns warnings about the policies that these documents declare or assign to a group. */
export function policyWarnings(view: StateView, documents: readonly ManifestDocument[]): readonly string[] {
  const declared = policiesAmong(documents)
  const used = documents.flatMap(document => (document.kind === 'Group' ? document.policy : []))
  return [...new Set([...declared.map(({ name }) => name), ...used])].flatMap(name => {
    const document = declared.find(one => one.name === name)
    const { bounded } = document ?? contextAt(view, policyAddress(name)) ?? {}
    const remarks = (document?.remarks ?? []).map(remark => `policy ${name}: ${remark}`)
    return bounded === undefined ? remarks : [`policy ${name} is not fully verified: ${bounded}`, ...remarks]
  })
}

async function refuseFailedScenario(policy: PolicyDocument): Promise<void> {
  const failed = (await runScenarios(policy, yieldToEventLoop)).find(({ passed }) => !passed)
  if (failed === undefined) return
  const message = `policy ${policy.name} failed its scenario "${failed.name}": ${failed.problem}`
  throw new KonorError('KONOR_POLICY_REFUTED', message)
}
