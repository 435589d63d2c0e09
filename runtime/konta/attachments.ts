// Compares a container's networks and volumes with its service. `docker compose up` compares only configuration hashes.

import { createHash } from 'node:crypto'

/** A network or a volume in the Compose model. */
export interface Resource {
  /** Its name in Docker. */
  readonly name: string
  readonly external?: boolean
}

export interface VolumeDefinition extends Resource {
  readonly driver?: string
  readonly driver_opts?: Readonly<Record<string, string>>
}

export interface NetworkDefinition extends Resource {
  readonly driver?: string
  readonly driver_opts?: Readonly<Record<string, string>>
  readonly labels?: Readonly<Record<string, string>>
  readonly internal?: boolean
  readonly enable_ipv6?: boolean
  readonly ipam?: { readonly config?: readonly { readonly subnet?: string }[] }
}

export interface Attachments {
  readonly networks: readonly string[]
  /** The result of `settingsOf`, by network. */
  readonly settings?: Readonly<Record<string, readonly string[]>>
  /** By mount target. `driver` is a `driverDigest`. */
  readonly volumes: Readonly<Record<string, { readonly name: string; readonly driver?: string }>>
}

export function declaresDriver({ driver = 'local', driver_opts: options = {} }: VolumeDefinition): boolean {
  return driver !== 'local' || Object.keys(options).length > 0
}

/** Identifies a volume's driver and options. The options may contain a password. */
export function driverDigest({ driver = 'local', driver_opts: options = {} }: VolumeDefinition): string {
  const lines = Object.entries(options).map(([key, value]) => `${key}=${value}`)
  const text = JSON.stringify([driver.replace(/:latest$/, ''), lines.sort()])
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

/** Returns a difference that a new container repairs. The service is the subject of the text. */
export function missingAttachment(wanted?: Attachments, actual?: Attachments): string | undefined {
  if (wanted === undefined || actual === undefined) return undefined
  const network = wanted.networks.find(name => !actual.networks.includes(name))
  if (network !== undefined) return `is not reachable on network ${network}`
  const lost = Object.entries(wanted.volumes).find(([at, { name }]) => actual.volumes[at]?.name !== name)
  return lost && `does not mount volume ${lost[1].name} at ${lost[0]}`
}

/** Returns a difference that only a new volume repairs. konta never removes a volume. */
export function outdatedVolume(wanted?: Attachments, actual?: Attachments): string | undefined {
  const found = Object.entries(wanted?.volumes ?? {}).find(
    ([at, { driver }]) => driver !== undefined && (actual?.volumes[at]?.driver ?? driver) !== driver,
  )
  return found && outdatedVolumeProblem(found[1].name)
}

/** Returns a difference that only a new network repairs. Compose did not create the network, and others may use it. */
export function outdatedNetwork(wanted?: Attachments, actual?: Attachments): string | undefined {
  for (const [name, settings] of Object.entries(wanted?.settings ?? {})) {
    const missing = settings.find(one => actual?.settings?.[name]?.includes(one) === false)
    if (missing !== undefined) return outdatedNetworkProblem(name, missing)
  }
  return undefined
}

export function outdatedNetworkProblem(name: string, setting: string): string {
  return `network ${name} exists without \`${setting}\`, and Docker cannot change it: give the network a new name in the Compose file, or declare it external`
}

export function outdatedVolumeProblem(name: string): string {
  return `volume ${name} exists with another driver or other driver_opts, and Docker cannot change them: rename the volume in the Compose file, or restore its options`
}
