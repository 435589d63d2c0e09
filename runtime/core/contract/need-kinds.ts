/** The severity of each kind of attention item, in display order. */
export const NEED_TONES = {
  'critical-alert': 'bad',
  'group-failing': 'bad',
  'group-degraded': 'bad',
  'rollout-refused': 'bad',
  'deployment-unknown': 'bad',
  'deployment-failed': 'bad',
  'deployment-conflict': 'bad',
  frozen: 'waits',
  'rollout-waits': 'waits',
  'deployment-waits': 'waits',
  'upgrade-waits': 'waits',
  'request-to-review': 'waits',
  'request-to-publish': 'waits',
  'went-back': 'bad',
  'group-drifted': 'warn',
  'deployment-drifted': 'warn',
  'source-behind': 'warn',
  alert: 'warn',
  'group-held': 'warn',
  'deployment-held': 'warn',
} as const
export type NeedKind = keyof typeof NEED_TONES
