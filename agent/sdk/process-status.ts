import type { CanaryState } from '../../actors/domain/report.ts'
import { REASON_LENGTH_MAX } from '../socket/socket-limits.ts'
import type { Fields } from './agent-connection.ts'

/** The condition of a process, in the protocol's `status` operation. */
export interface ProgramStatus {
  readonly state: 'running' | 'stale' | 'failed'
  readonly said?: string
  /** The process waits for something other than its configuration, so the agent's deadlines stop. */
  readonly blocked?: true
  /** The process acts for workloads that run no pod. */
  readonly idle?: true
  /** A paused workload keeps the active mitigation from its pods. */
  readonly paused?: true
  /** `NAMESPACE/NAME` of a followed ConfigMap that no admission policy serves. */
  readonly withoutAdmission?: string
  /** As in `ProcessReport`. */
  readonly unchanged?: true
  readonly unusedConfigMaps?: string
  readonly otherSecrets?: string
  readonly canary?: CanaryState
}

/** Returns the fields of a `status` request. `unhealthy` must already be masked, because it is cut here. */
export function statusFields(
  {
    state,
    said,
    blocked,
    canary,
    idle,
    unchanged,
    paused,
    withoutAdmission,
    unusedConfigMaps,
    otherSecrets,
  }: { readonly state: string; readonly said?: string | undefined } & Pick<
    ProgramStatus,
    | 'blocked'
    | 'canary'
    | 'idle'
    | 'unchanged'
    | 'paused'
    | 'withoutAdmission'
    | 'unusedConfigMaps'
    | 'otherSecrets'
  >,
  unhealthy: string | undefined,
  drifted: readonly string[],
): Fields {
  return {
    state,
    said: said ?? null,
    ...(blocked && { blocked }),
    ...(idle && { idle }),
    ...(unchanged && { unchanged }),
    ...(paused && { paused }),
    ...(withoutAdmission && { withoutAdmission }),
    ...(unusedConfigMaps && { unusedConfigMaps }),
    ...(otherSecrets && { otherSecrets }),
    ...(canary && { canary }),
    ...(unhealthy !== undefined && { unhealthy: unhealthy.slice(0, REASON_LENGTH_MAX).toWellFormed() }),
    ...(drifted.length > 0 && { drifted: [...drifted] }),
  }
}
