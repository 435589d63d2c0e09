import type { FastifyContextConfig, FastifyInstance } from 'fastify'

declare module 'fastify' {
  /** Optional route properties, set in the route's `config`. */
  interface FastifyContextConfig {
    /**
     * Which central handles the route. By default, any central serves reads and forwards writes to the leader.
     * - `leader`: reads are forwarded too, because only the leader connects to agents, runs rehearsals and compiles
     *   plans.
     * - `each`: writes are local too, because they concern one browser and one central.
     */
    answeredBy?: 'leader' | 'each'
    /** The route is attempted even while the journal is not writable, like routes with `answeredBy: 'leader'`. */
    needsNoJournal?: boolean
    /** A follower that cannot reach the leader handles the route itself. */
    bypassesLeader?: boolean
    /**
     * The route stops or undoes work, which may come from a script that exhausted the same key's rate limit. An urgent
     * change stays limited, because any caller can add `?urgent=true`.
     */
    hasNoRateLimit?: boolean
    /** The body may contain values to seal, so the journal must not store a digest that allows guessing them. */
    holdsValues?: boolean
    /** The route previews a change without making it. Each call is written to the audit log. */
    isPreview?: boolean
    /** For OpenAPI: the body is manifests, which a parser transforms before validation. */
    takesManifests?: boolean
    /** For OpenAPI: the resource is versioned with `ETag` and `If-Match`. */
    isVersioned?: boolean
    /** For OpenAPI: the write ignores `Idempotency-Key`, so clients never retry it. */
    happensAgain?: boolean
  }
}

/** Sets default properties for all routes of a resource. Call before declaring them. */
export function setRouteDefaults(resource: FastifyInstance, facts: FastifyContextConfig): void {
  resource.addHook('onRoute', route => {
    route.config = { ...facts, ...route.config }
  })
}
