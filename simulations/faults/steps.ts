import type { ReceiverMode } from '../cluster/simulated-receiver.ts'
import { type FaultDefinitions, seconds } from './fault-definition.ts'

const MODE_DESCRIPTIONS: Readonly<Record<ReceiverMode, string>> = {
  takes: 'responds slowly',
  refuses: 'rejects notifications',
  swallows: 'accepts notifications but never responds',
  away: 'is unreachable',
  fickle: 'fails intermittently',
}
/** High enough to sometimes exhaust an effect's attempts. */
const FAILURES_MAX = 16

/** Faults of job steps and of the alert receiver. */
export const STEP_FAULTS: FaultDefinitions<{
  receiver: { readonly mode: ReceiverMode; readonly slowMs: number; readonly forMs: number }
  /** The next `times` steps fail, before or after their effect. */
  'failing-step': {
    readonly point: 'engine.before-effect' | 'engine.after-effect'
    readonly times: number
    readonly forMs: number
  }
}> = {
  receiver: {
    draw: draw => ({
      mode: draw.pick(Object.keys(MODE_DESCRIPTIONS) as ReceiverMode[]),
      slowMs: draw.integer(15_000),
      forMs: draw.exponentialMs(20_000),
    }),
    describe: ({ mode, forMs }) => `the alert receiver ${MODE_DESCRIPTIONS[mode]} for ${seconds(forMs)}`,
    inject({ cluster: { receiver }, recordLasting }, { mode, slowMs, forMs }) {
      if (receiver === undefined) return
      Object.assign(receiver, { mode, slowMs: mode === 'takes' ? slowMs : 0 })
      recordLasting(forMs, () => Object.assign(receiver, { mode: 'takes', slowMs: 0 }))
    },
  },
  'failing-step': {
    draw: draw => ({
      point: draw.pick(['engine.before-effect', 'engine.after-effect']),
      times: 1 + draw.integer(FAILURES_MAX),
      forMs: draw.exponentialMs(20_000),
    }),
    describe: ({ point, times, forMs }) =>
      `the next ${times} steps fail at ${point}, within ${seconds(forMs)}`,
    inject({ cluster: { central }, recordLasting }, { point, times, forMs }) {
      central.failing.set(point, times)
      recordLasting(forMs, () => central.failing.delete(point))
    },
  },
}
