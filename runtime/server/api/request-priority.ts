import type { FastifyRequest } from 'fastify'
import { isMitigation } from '../../core/leader/is-mitigation.ts'

/** Whether other work waits for this request: it is a mitigation or a control, and no preview. */
export function hasPriority({ query, routeOptions: { config } }: FastifyRequest): boolean {
  // Query values are text until they are validated.
  const isSet = (name: string): boolean => String((query as Record<string, unknown>)[name]) === 'true'
  if (isSet('dryRun')) return false
  return (
    config.isControl === true || isMitigation({ action: config.action, options: { urgent: isSet('urgent') } })
  )
}

/**
 * A runaway script may have exhausted the rate limit of the key that must stop or undo its work. Only the route
 * decides, because any caller can add `?urgent=true`.
 */
export function hasNoRateLimit({ routeOptions: { config } }: FastifyRequest): boolean {
  return config.isControl === true || isMitigation({ action: config.action })
}
