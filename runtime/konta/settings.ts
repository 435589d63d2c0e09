import type { RequestNotificationFormat } from '../monitoring/notifications/request-notification-body.ts'

/** The validated contents of `konta.yaml`. */
export interface KontaSettings {
  readonly repositories: readonly RepositorySettings[]
  readonly intervalMs: number
  /** How long an application may take to become healthy. */
  readonly healthTimeoutMs: number
  /** How long a build or pull may run without output. */
  readonly buildTimeoutMs: number
  /** The same limit for a job that other services wait for. Defaults to `buildTimeoutMs`. */
  readonly jobTimeoutMs?: number
  /** Whether all services follow their image tags, not only those with `pull_policy: always`. */
  readonly followTags?: boolean
  readonly notify?: readonly Receiver[]
  /** Whether drift is repaired or only reported. */
  readonly heal: boolean
  /** Whether to remove services that are no longer in the Compose file. */
  readonly removeOrphans: boolean
  readonly logging: LogSettings
  readonly hooks: Readonly<Partial<Record<HookName, string>>>
  readonly webhookSecret?: string
  /** Path of the key that decrypts encrypted files. */
  readonly ageKeyFile?: string
}

export interface RepositorySettings {
  /** Identifies the repository. Empty if there is only one. */
  readonly name: string
  readonly url: string
  readonly branch: string
  /** This server's folder in the repository. Empty means the root. */
  readonly path: string
  readonly token?: string
  /** The file that the token came from. Users may rotate it while konta runs. */
  readonly tokenFile?: string
  /** The token's user name, if the URL had one. */
  readonly user?: string
  /** The group entry that selects the commit to run. Defaults to the branch's newest commit. */
  readonly commitFrom?: { readonly group: string; readonly key: string }
}

/** A webhook that receives notifications about applications. */
export interface Receiver {
  /** An opaque ID derived from the URL. */
  readonly id: string
  readonly url: string
  readonly form: RequestNotificationFormat
  /** Each secret adds a signature. */
  readonly secrets: readonly string[]
}

export interface LogSettings {
  readonly level: LogLevel
  readonly format: (typeof LOG_FORMATS)[number]
}

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]
export const LOG_FORMATS = ['text', 'json'] as const

/** Writes a log line. The default level is `info`. */
export type Log = (line: string, level?: LogLevel) => void

export const HOOK_NAMES = ['pre', 'success', 'failure', 'post_update'] as const
export type HookName = (typeof HOOK_NAMES)[number]
