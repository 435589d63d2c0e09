import { LINK_MESSAGE_BYTES_MAX } from './link.ts'
import {
  LINK_APP_SERVICES_MAX,
  LINK_APPS_MAX,
  LINK_REASON_LENGTH_MAX,
  LINK_TEXT_LENGTH_MAX,
} from '../../../actors/domain/message-bounds.ts'
import type { AppReport } from './protocol.ts'

/** Maximum encoded bytes per character. Text may fill half of a message, and the rest is reserved for framing. */
const BYTES_PER_CHARACTER = 3
const TEXT_BYTES_MAX = LINK_MESSAGE_BYTES_MAX / 2

/** Truncates text to `lengthMax` characters, ending in `…`, without leaving half of a surrogate pair. */
export function clipText(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1).toWellFormed()}…`
}

/** Truncates a human-readable reason to fit in a message. */
export function clipReason(text: string): string {
  return clipText(text.toWellFormed(), LINK_REASON_LENGTH_MAX)
}

/** Shrinks application reports to fit in one message. Truncates long texts, and omits services before applications. */
export function clipApps(apps: readonly AppReport[]): readonly AppReport[] {
  const clipped = apps.slice(0, LINK_APPS_MAX).map(app => ({
    ...app,
    reason: clip(app.reason),
    services: app.services
      .slice(0, LINK_APP_SERVICES_MAX)
      .map(({ name, health }) => ({ name: clip(name), health: clip(health) })),
  }))
  const characters = JSON.stringify(clipped).length
  if (characters * BYTES_PER_CHARACTER <= TEXT_BYTES_MAX) return clipped
  return clipped.map(app => ({ ...app, reason: app.reason.slice(0, 100).toWellFormed(), services: [] }))
}

function clip(text: string): string {
  return clipText(text.toWellFormed(), LINK_TEXT_LENGTH_MAX)
}
