// A group's plain settings have the same name and value in its manifest, in the journal and in its view.

import type { CborValue } from '../domain/canonical/cbor-value.ts'
import { durationMs } from '../domain/duration.ts'
import type { AfterSpec } from '../domain/group-order.ts'

/**
 * Default time after which an offline node counts as absent. It exceeds a reboot or a deployment, but does not stall
 * rollouts for long.
 */
export const ABSENT_AFTER_DEFAULT = '1h'

export interface GroupSettings {
  /** A duration: how long a node may be offline before it counts as absent. */
  readonly absentAfter?: string
  /** Registered names of the processes that each node should run. */
  readonly processes?: readonly string[]
  /** The codes of the protection findings that are only notes. */
  readonly acceptRisks?: readonly string[]
  /** The groups that must run a change before this group receives it. */
  readonly after?: AfterSpec
}

export type SettingName = keyof GroupSettings

/** In an actor's context, `undefined` clears a field. */
export type StoredSettings = { readonly [Name in SettingName]?: GroupSettings[Name] | undefined }

/** What a comparison uses. `konor get` prints defaults, so applying a default must not count as a change. */
const COMPARED: Readonly<Record<SettingName, (group: StoredSettings) => CborValue>> = {
  absentAfter: ({ absentAfter = ABSENT_AFTER_DEFAULT }) => durationMs(absentAfter),
  processes: ({ processes = [] }) => processes,
  acceptRisks: ({ acceptRisks = [] }) => acceptRisks,
  after: ({ after = null }) => after,
}

export const SETTING_NAMES = Object.keys(COMPARED) as readonly SettingName[]

/** Copies the settings that are set. */
export function settingsOf(group: StoredSettings): GroupSettings {
  return Object.fromEntries(
    SETTING_NAMES.filter(name => group[name] !== undefined).map(name => [name, group[name]]),
  )
}

/** Returns equal data for settings with the same effect. */
export function comparedSettings(group: StoredSettings): CborValue {
  return SETTING_NAMES.map(name => COMPARED[name](group))
}
