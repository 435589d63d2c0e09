import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { YieldControl } from '../kernel/slices.ts'
import type { ManifestDocument, PolicyDocument } from '../manifest/manifest-document.ts'
import { runScenarios, modelCheckDocuments } from './check-documents.ts'

/**
 * Model-checks custom statecharts and runs each policy's scenarios before any rollout uses them. Throws
 * `KONOR_POLICY_REFUTED` on failure. Built-in policies are checked with the product. Returns the documents with the
 * checker's remarks.
 */
export async function verifiedPolicies(
  documents: readonly ManifestDocument[],
  yieldControl: YieldControl,
): Promise<readonly ManifestDocument[]> {
  const policies = documents
    .filter(one => one.kind === 'Policy')
    .filter(({ unverified }) => unverified === undefined)
  const own = policies.filter(({ machine }) => machine !== undefined)
  const { policies: verdicts } = await modelCheckDocuments(own, yieldControl)
  for (const { policy, promises } of verdicts) {
    const errors = promises.flatMap(({ name, means, counterExample }) =>
      counterExample === undefined
        ? []
        : [
            {
              pointer: '/spec/machine',
              message: `${name}: ${counterExample.join('; ')}. A valid policy ${means}`,
            },
          ],
    )
    const [first] = errors
    if (first === undefined) continue
    throw new KonorError('KONOR_POLICY_REFUTED', `policy ${policy} failed its check: ${first.message}`, {
      errors,
    })
  }
  for (const policy of policies) await refuseFailedScenario(policy, yieldControl)
  return documents.map(document => {
    const found = document.kind === 'Policy' && verdicts.find(({ policy }) => policy === document.name)
    if (!found) return document
    const { bounded, warnings = [] } = found
    const warningTexts = warnings.map(({ message, story: trace }) =>
      trace ? `${message}: ${trace.join('; ')}` : message,
    )
    return { ...document, ...(bounded === undefined ? {} : { bounded }), remarks: warningTexts }
  })
}

async function refuseFailedScenario(policy: PolicyDocument, yieldControl: YieldControl): Promise<void> {
  const failed = (await runScenarios(policy, yieldControl)).find(({ passed }) => !passed)
  if (failed === undefined) return
  const message = `policy ${policy.name} failed its scenario "${failed.name}": ${failed.problem}`
  throw new KonorError('KONOR_POLICY_REFUTED', message)
}
