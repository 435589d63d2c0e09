/** Options shared by all policies that judge requests during a bake. */
export const requestOptions = {
  watchRequests: {
    type: 'boolean',
    description: 'whether processes count their requests, and a wave in which more of them fail rolls back',
  },
  onRefusals: {
    enum: ['warn', 'rollback'],
    description:
      'what happens if refusals, such as status 401, halve the share of successes. It needs `watchRequests`',
  },
  onBrokenRoute: {
    enum: ['warn', 'rollback'],
    description:
      'what happens if a route that worked before the change has kept failing since. It needs `watchRequests`',
  },
  onSlow: {
    enum: ['warn', 'rollback'],
    description: 'what happens if clearly more answers are slow for three minutes. It needs `watchRequests`',
  },
  onStoppedWork: {
    enum: ['warn', 'rollback'],
    description:
      'what happens if work that a program names has stopped only with the change. It needs `watchRequests`',
  },
} as const

export const REQUEST_DEFAULTS = {
  watchRequests: true,
  onRefusals: 'rollback',
  onBrokenRoute: 'rollback',
  onSlow: 'rollback',
  onStoppedWork: 'rollback',
} as const
