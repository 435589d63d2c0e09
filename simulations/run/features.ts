/** The product features that a run may use. Each seed draws a subset, so that rare pairs of features meet. */
export const FEATURES = [
  'promotion',
  'windows',
  'checks',
  'order',
  'hidden-keys',
  'overrides',
  'deep-merge',
  'layers',
  'sealed-values',
  'selectors',
  'relabelling',
  'teams',
  'approvals',
  'controls',
  'freezes',
  'undo',
  'urgent',
  'manifests',
  'bad-values',
  'unhealthy',
  'absence',
] as const

export type Feature = (typeof FEATURES)[number]

export type HasFeature = (feature: Feature) => boolean
