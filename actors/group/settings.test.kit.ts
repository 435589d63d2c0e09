import type { GroupSettings } from './settings.ts'

/** Each setting with a value that is not its default. The compiler requires a value for a new setting. */
export const EVERY_SETTING: Required<GroupSettings> = {
  absentAfter: '90m',
  processes: ['web'],
  acceptRisks: ['one-node'],
  after: { groups: ['staging'], soak: '5m', untested: 'pause' },
}
