import type { Redeclared } from '../../../actors/job/context.ts'
import { configSetAddress } from '../../../actors/vocabulary/address.ts'
import { effectDoneRoute } from '../../kernel/fold.ts'
import type { Input, Route } from '../../kernel/input.ts'
import { type RecordedPlan, unpackPlan } from './packed-plan.ts'

/**
 * The result of an effect. When a job that waited declares a path anew, since what its edit was made from was taken
 * back, that is a change of its own, and has its entry in the audit.
 */
export const effectRoute: Route = (view, input, at, position) => {
  const routed = effectDoneRoute(view, withPlanUnpacked(input), at, position)
  const { event } = input.body as unknown as {
    readonly event: { readonly redeclared?: readonly Redeclared[] }
  }
  const paths = event.redeclared?.map(({ path }) => path) ?? []
  const [first] = paths
  if (first === undefined || !('instructions' in routed) || routed.instructions.length === 0) return routed
  return {
    ...routed,
    audit: { action: 'config.redeclare', resource: configSetAddress(first), detail: { paths } },
  }
}

function withPlanUnpacked(input: Input): Input {
  const body = input.body as unknown as { readonly event: { readonly plan?: RecordedPlan } }
  const { plan } = body.event
  if (plan?.packed === undefined) return input
  const unpacked = { ...body, event: { ...body.event, plan: unpackPlan(plan) } }
  return { ...input, body: unpacked as unknown as Input['body'] }
}
