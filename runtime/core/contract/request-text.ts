// Text about change requests that one module writes and another recognizes.

/** A warning in the diff of an open request. */
export const NO_PLAN = 'this request cannot be published now, so its diff shows no effects on groups'

/** Starts each line of a message that has the title of a replaced request. */
export const INCLUDED_TITLE = 'Includes request: '
