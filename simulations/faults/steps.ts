import type { ReceiverMood } from '../cluster/simulated-receiver.ts'
import { type Recipes, seconds } from './recipe.ts'

const MOODS: Readonly<Record<ReceiverMood, string>> = {
  takes: 'responds slowly',
  refuses: 'rejects notifications',
  swallows: 'accepts notifications but never responds',
  away: 'is unreachable',
  fickle: 'fails intermittently',
}
/** More than an effect is tried, now and then. */
const FAILURES_MAX = 16

/** What goes wrong with the steps of jobs, and with the receiver of alerts. */
export const STEP_FAULTS: Recipes<{
  receiver: { readonly mood: ReceiverMood; readonly slowMs: number; readonly forMs: number }
  /** The next so many steps fail, before they do anything or after they did it. */
  'failing-step': {
    readonly point: 'engine.before-effect' | 'engine.after-effect'
    readonly times: number
    readonly forMs: number
  }
}> = {
  receiver: {
    draw: draw => ({
      mood: draw.pick(Object.keys(MOODS) as ReceiverMood[]),
      slowMs: draw.integer(15_000),
      forMs: draw.around(20_000),
    }),
    tell: ({ mood, forMs }) => `the alert receiver ${MOODS[mood]} for ${seconds(forMs)}`,
    begin({ cluster: { receiver }, lasts }, { mood, slowMs, forMs }) {
      if (receiver === undefined) return
      Object.assign(receiver, { mood, slowMs: mood === 'takes' ? slowMs : 0 })
      lasts(forMs, () => Object.assign(receiver, { mood: 'takes', slowMs: 0 }))
    },
  },
  'failing-step': {
    draw: draw => ({
      point: draw.pick(['engine.before-effect', 'engine.after-effect']),
      times: 1 + draw.integer(FAILURES_MAX),
      forMs: draw.around(20_000),
    }),
    tell: ({ point, times, forMs }) => `the next ${times} steps fail at ${point}, within ${seconds(forMs)}`,
    begin({ cluster: { central }, lasts }, { point, times, forMs }) {
      central.failing.set(point, times)
      lasts(forMs, () => central.failing.delete(point))
    },
  },
}
