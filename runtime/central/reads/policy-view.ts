import type { PolicyContext } from '../../../actors/policy/chart.ts'
import { policyAddress } from '../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { policyNamed } from '../../engine/compile-job.ts'
import type { PolicyView } from '../../control/views.ts'
import { contextAt, contextOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/**
 * The policy of a name: a declared one with the options it was declared with, or a built-in one with its
 * defaults. The digest is the one that plans pin: over the chart and all options.
 */
export function policyView(view: StateView, name: string): PolicyView | undefined {
  const declared = contextAt(view, policyAddress(name))
  const builtIn = builtInPolicies.get(name)
  if (declared === undefined && builtIn === undefined) return undefined
  const uses = declared?.uses ?? name
  const machine = declared?.machine ?? builtInPolicies.get(uses)?.machine ?? null
  return {
    name,
    uses,
    with: declared?.with ?? builtIn?.defaults ?? {},
    digest: digestOf(view, name, declared),
    // A statechart as data holds nothing but JSON; its interface has no index signature to say so.
    machine: machine as unknown as CborValue,
    builtIn: declared === undefined,
    ...(declared?.unverified === undefined ? {} : { unverified: declared.unverified }),
    ...(declared?.bounded === undefined ? {} : { bounded: declared.bounded }),
  }
}

/** As the next plan pins it; what was declared where a policy that it goes on with is gone. */
function digestOf(view: StateView, name: string, declared: PolicyContext | undefined): Digest {
  try {
    return policyNamed(view, name)?.digest ?? (declared?.digest as Digest)
  } catch {
    return declared?.digest as Digest
  }
}

/** The names of all policies, declared and built in, in order. */
export function policyNames(view: StateView): readonly string[] {
  const declared = view.list('policy').map(record => contextOf(record).name)
  return [...new Set([...builtInPolicies.keys(), ...declared])].sort()
}
