import { contextAt } from '../../../core/kernel/actor-record.ts'
import { setImmediate } from 'node:timers/promises'
import { policyAddress } from '../../../../actors/domain/addresses.ts'
import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import { builtInPolicies } from '../../../../policies/built-in.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { ManifestDocument, PolicyDocument } from '../../../core/manifest/manifest-document.ts'
import { verifiedPolicies } from '../../../core/model-checker/verified-policies.ts'

/** Yields to the event loop, so that central keeps serving while it checks a policy. */
export const yieldToEventLoop = (): Promise<void> => setImmediate()

export function policiesAmong(documents: readonly ManifestDocument[]): readonly PolicyDocument[] {
  return documents.filter(document => document.kind === 'Policy')
}

/** Runs `verifiedPolicies` without blocking central. */
export function refuseRefuted(documents: readonly ManifestDocument[]): Promise<readonly ManifestDocument[]> {
  return verifiedPolicies(documents, yieldToEventLoop)
}

/** Returns warnings about the policies that these documents declare or assign to a group. */
export function policyWarnings(view: StateView, documents: readonly ManifestDocument[]): readonly string[] {
  const declared = policiesAmong(documents)
  const used = documents.flatMap(document => (document.kind === 'Group' ? document.policy : []))
  return [...new Set([...declared.map(({ name }) => name), ...used])].flatMap(name => {
    const document = declared.find(one => one.name === name)
    const { bounded } = document ?? contextAt(view, policyAddress(name)) ?? {}
    const remarks = [...(document?.remarks ?? []), ...(document ? unwatchedOptions(document) : [])]
    const warningTexts = remarks.map(warningText => `policy ${name}: ${warningText}`)
    return bounded === undefined
      ? warningTexts
      : [`policy ${name} is not fully verified: ${bounded}`, ...warningTexts]
  })
}

/** Only `apply` warns about these, because `validate --strict` must keep accepting such a policy. */
function unwatchedOptions(policy: {
  readonly uses: string
  readonly with?: PolicyOptions
}): readonly string[] {
  const given = policy.with ?? {}
  const { watchRequests } = { ...builtInPolicies.get(policy.uses)?.defaults, ...given }
  const unused = ['onRefusals', 'onBrokenRoute', 'onSlow', 'onStoppedWork'].filter(
    name => name in given && watchRequests !== true,
  )
  const next = given['then']
  return [
    ...unused.map(name => `${name} has no effect with watchRequests: false. Remove one of these options`),
    ...(typeof next === 'object' ? unwatchedOptions(Object(next)) : []),
  ]
}
