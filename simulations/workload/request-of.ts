import type { Caller } from '../../runtime/core/contract/caller.ts'
import type { Control } from '../../runtime/core/contract/control.ts'
import type { AdminOperation, OperationOf } from './admin-operation.ts'
import type { ReleaseDetail } from './releases.ts'
import { manifestDocument } from '../cluster/topology.ts'

export type AdminRequest<Answer = unknown> = (control: Control, caller: Caller) => Promise<Answer>

/** Operations that consist of one request. */
type SingleRequestOperation = Exclude<
  AdminOperation,
  {
    kind:
      | 'leave'
      | 'stop-process'
      | 'join-node'
      | 'freeze'
      | 'revoke-token'
      | 'race'
      | 'twice'
      | 'late-token'
      | 'join-again'
      | 'rejoin'
      | 'delete-group'
      | 'bulk'
      | 'contend'
      | 'old-write'
      | 'alarm'
      | 'undo-job'
      | 'outage'
      | 'declare-group'
      | 'get-job'
      | ReleaseDetail['kind']
  }
>

export function requestOf(operation: SingleRequestOperation): AdminRequest {
  switch (operation.kind) {
    case 'change':
      return (control, caller) =>
        control.changeEntries({ path: operation.path, set: entriesOf(operation), remove: [] }, caller)
    case 'apply':
      return (control, caller) => {
        const options = operation.allOrNothing === undefined ? {} : { onFailure: 'rollback-all' as const }
        return control.apply([{ file: operation.id, text: manifestOf(operation) }], options, caller)
      }
    case 'remove-key':
      return (control, caller) =>
        control.changeEntries({ path: operation.path, set: {}, remove: ['behave'] }, caller)
    case 'set-keys':
      return (control, caller) => {
        const { id, path, keys, urgent } = operation
        const change = { path, set: Object.fromEntries(keys.map(key => [key, id])), remove: [] }
        if (urgent !== true) return control.changeEntries(change, caller)
        return control.changeEntries({ ...change, urgent }, { ...caller, message: 'an incident' })
      }
    case 'undo-config':
      return (control, caller) =>
        control.changeEntries({ path: operation.path, set: {}, remove: [], isRollback: true }, caller)
    case 'rollback':
      return (control, caller) =>
        control.rollback(operation.group, earlier(control, operation.group, operation.back), caller)
    case 'control':
      return (control, caller) =>
        operation.ignoresRequests
          ? control.retryIgnoringRequests(operation.group, caller)
          : control.rollout(operation.group, operation.action, caller)
    case 'cancel':
      return (control, caller) => {
        const { items } = control.jobs({ limit: 20 })
        return control.cancelJob(
          items[Math.floor(operation.which * items.length)]?.id ?? 'none',
          operation.mode,
          caller,
        )
      }
    case 'skip-wait':
      return (control, caller) => control.skipWait(operation.group, caller, false)
    case 'drain':
      return (control, caller) => control.drainNode(operation.node, caller)
    case 'remove-node':
      return (control, caller) => control.removeNode(operation.node, caller)
    case 'delete-path':
      return (control, caller) =>
        control.remove('configset', operation.path, undefined, caller, { force: true })
    case 'retry-job':
      return (control, caller) => {
        const { items } = control.jobs({ limit: 20 })
        return control.retryJob(items[Math.floor(operation.which * items.length)]?.id ?? 'none', caller)
      }
  }
}

/** `left` and `right` are always written together. A process that sees different values has read a mix of revisions. */
function entriesOf({ value, behave, sizeBytes }: OperationOf<'change'>) {
  return { left: value, right: value, behave, filler: 'x'.repeat(sizeBytes) }
}

function manifestOf({ paths, value, allOrNothing }: OperationOf<'apply'>): string {
  return paths
    .map((path, index) => {
      const behaves = allOrNothing !== undefined && index === paths.length - 1
      const entries = { left: value, right: value, ...(behaves && { behave: allOrNothing.behave }) }
      return manifestDocument('ConfigSet', { path }, { entries })
    })
    .join('')
}

function earlier(control: Control, group: string, back: number): number | undefined {
  return back === 0 ? undefined : control.groupRevisions(group, { limit: 10 }).items[back]?.revision
}
