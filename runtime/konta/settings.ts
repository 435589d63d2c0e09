import type { NoticeForm } from '../monitoring/notifications/notice-body.ts'

/** `konta.yaml`, read and checked. */
export interface KontaSettings {
  readonly repositories: readonly RepositorySettings[]
  readonly intervalMs: number
  /** How long an application may take to become healthy. */
  readonly healthTimeoutMs: number
  /** How long a build or a pull may print nothing. */
  readonly buildTimeoutMs: number
  /** The same for a job that other services wait for; left out: as long as a build. */
  readonly jobTimeoutMs?: number
  /** Whether every service gets a newer image under its tag, not only those with `pull_policy: always`. */
  readonly followTags?: boolean
  readonly notify?: readonly Receiver[]
  /** Whether what drifted is put right, or only told. */
  readonly heal: boolean
  /** Whether services end that a compose file has no more. */
  readonly removeOrphans: boolean
  readonly logging: LogSettings
  readonly hooks: Readonly<Partial<Record<HookName, string>>>
  readonly webhookSecret?: string
  /** Where the key is that opens encrypted files. */
  readonly ageKeyFile?: string
}

export interface RepositorySettings {
  /** Tells it from the others; empty where there is one. */
  readonly name: string
  readonly url: string
  readonly branch: string
  /** The folder of this server in the repository; empty: its root. */
  readonly path: string
  readonly token?: string
  /** Where the token was read: people renew it there while konta runs. */
  readonly tokenFile?: string
  /** Who the token belongs to, where the address named somebody. */
  readonly user?: string
  /** The entry of a group that says which commit may run here; left out: the newest of the branch. */
  readonly commitFrom?: { readonly group: string; readonly key: string }
}

/** A webhook that hears what becomes of applications. */
export interface Receiver {
  /** Opaque, of the address. */
  readonly id: string
  readonly url: string
  readonly form: NoticeForm
  /** Each of them signs. */
  readonly secrets: readonly string[]
}

export interface LogSettings {
  readonly level: LogLevel
  readonly format: (typeof LOG_FORMATS)[number]
}

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]
export const LOG_FORMATS = ['text', 'json'] as const

/** Takes a line of the log; without a level it is `info`. */
export type Say = (line: string, level?: LogLevel) => void

export const HOOK_NAMES = ['pre', 'success', 'failure', 'post_update'] as const
export type HookName = (typeof HOOK_NAMES)[number]
