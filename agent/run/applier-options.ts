import type { RevisionMark } from '../../actors/domain/revision-mark.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { ResolvedSecrets } from '../sdk/resolved-secrets.ts'
import type { HealthMonitor } from './health-monitor.ts'
import type { BaseVariables } from './hook-command.ts'
import type { AllowedVariables } from './interpolate.ts'
import type { OutputMask } from './output-mask.ts'
import type { OldFault } from './old-fault.ts'
import type { RenderedFile } from './rendered-files.ts'
import type { FileSpec } from './run-command-options.ts'

export interface ApplierOptions extends BaseVariables {
  /** Templates see the group's name, and ask the agent at `socket` about the node. */
  readonly group?: string
  readonly socket?: string | undefined
  readonly files: readonly FileSpec[]
  /** The entries in the folders of other services are not variables either. */
  readonly otherFiles?: readonly FileSpec[] | undefined
  /** Whether `konor run` starts the process. */
  readonly hasCommand: boolean
  /** Set if the command reads the entries from the socket. */
  readonly variablesOnlyFor?: 'hooks' | 'nobody' | undefined
  readonly interpolation?: AllowedVariables | undefined
  readonly exactNames?: boolean | undefined
  readonly isDev?: boolean | undefined
  readonly newFileMode?: number
  readonly check?: string | undefined
  readonly kindOf?: (activation: number) => RevisionMark['kind']
  /** Replaces `kindOf` under `--once`, where only the first run after a mitigation may skip the check. */
  readonly followsMitigation?: () => boolean
  readonly hasQueuedRevision?: () => boolean
  readonly reload?: string | undefined
  readonly verify?: string | undefined
  readonly monitor?: HealthMonitor | undefined
  readonly oldFault?: OldFault | undefined
  readonly outputMask?: OutputMask | undefined
  /** The arguments of `--resolve`. */
  readonly resolve?: readonly string[] | undefined
  readonly secrets?: ResolvedSecrets | undefined
  readonly settleMs?: number | undefined
  /** Set under `--port`. Requests wait for a start, so one that fails is replaced by the last good revision. */
  readonly holdsRequests?: boolean
  readonly clock: Clock
  /** Aborted when `konor run` is stopping. A running hook is then killed, and its failure is ignored. */
  readonly ending?: AbortSignal
  readonly warn: (message: string) => void
  /** Called after each revision with the files that are now on disk. */
  readonly onWritten?: (files: readonly RenderedFile[]) => void
}
