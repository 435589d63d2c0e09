import type { FastifyContextConfig, FastifyInstance } from 'fastify'

declare module 'fastify' {
  /** What a route says of itself in its `config`. Most routes need none of this. */
  interface FastifyContextConfig {
    /**
     * Which of several centrals answers. Left out: each answers reads, and passes writes on to the leader.
     * `leader`: reads too, since only the leader hears the agents, plays rehearsals and compiles plans.
     * `each`: writes too, since they are between a browser and one central.
     */
    answeredBy?: 'leader' | 'each'
    /** It is tried also while the journal takes no records, as are the routes that are `answeredBy` the leader. */
    needsNoJournal?: boolean
    /** It stops or undoes something, and the cause may be a script that has used up the rate of the same key. */
    hasNoRateLimit?: boolean
    /**
     * Its body may hold values that are to be sealed: the journal must not get a digest that they can be guessed
     * from.
     */
    holdsValues?: boolean
    /** It shows what a change would do, without making the change. The audit log gets a line for each call. */
    isPreview?: boolean
    /** For the OpenAPI document: its body is manifests, which a parser turns into another shape before validation. */
    takesManifests?: boolean
    /** For the OpenAPI document: it is read and written under a version, with `ETag` and `If-Match`. */
    isVersioned?: boolean
    /** For the OpenAPI document: no `Idempotency-Key` makes two of these writes one, so clients never repeat it. */
    happensAgain?: boolean
  }
}

/** States facts of all routes of one resource. Call it before they are declared. */
export function allRoutesHave(resource: FastifyInstance, facts: FastifyContextConfig): void {
  resource.addHook('onRoute', route => {
    route.config = { ...facts, ...route.config }
  })
}
