import type { ComposeModel } from './compose-model.ts'
import type { ObservedContainer } from './observed-containers.ts'
import type { OtherApps } from './other-apps.ts'
import type { Release } from './state.ts'
import type { StorageRecord } from './storage-record.ts'

export interface StorageRequest {
  readonly project: string
  readonly model: ComposeModel
  /** The application's service containers. */
  readonly containers: readonly ObservedContainer[]
  readonly record: StorageRecord
  /** Empty for a restore, which returns to the application's own storage. */
  readonly others: OtherApps
  /** Whether the application has had no healthy release. */
  readonly isNew: boolean
  /** A manual rollback may drop the mounts that later releases added. */
  readonly isPinned: boolean
  readonly allowEmpty: boolean
  readonly leave: readonly string[]
  /** Whether the release has the repository's Compose file, so that a commit can answer its refusal. */
  readonly isNewest: boolean
  /** The running service containers of other applications. */
  readonly neighbors: readonly ObservedContainer[]
  readonly dataDir: string
  readonly app: string
  readonly folder: string
  /** The images that are pinned by ID. */
  readonly images: Release['images']
  readonly warn: (text: string) => void
  /** Whether the release has run before. A volume's options then do not prevent its start. */
  readonly isRestore: boolean
  readonly isRollback: boolean
  readonly isDryRun: boolean
}
