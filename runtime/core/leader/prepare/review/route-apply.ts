// Decides whether a pipeline's apply becomes a job or a change request.

import { digestOf } from '../../../../../actors/domain/canonical/digest.ts'
import { FOLD_VERSION } from '../../../../../actors/domain/fold-version.ts'
import { findMap } from '../../../../lib/collections/find-map.ts'
import { accessOf } from '../../../governance/access.ts'
import { approvalsIn, namespacesOf } from '../../../governance/namespaces.ts'
import { isUser, type User, userOf } from '../../../governance/user.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { checkApprovals } from '../../commands/approvals.ts'
import {
  changesPolicy,
  type DeclareBody,
  type GroupChange,
  UNDO_ACTION,
} from '../../commands/declare-body.ts'
import { checkDeclared, checkUndo } from '../../commands/declare-rights.ts'
import { changesWhatRuns } from '../../commands/group-changes.ts'
import { checkPaths } from '../../commands/role-checks.ts'
import { declarationOf } from '../../input-of.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import type { PreparedApply } from '../prepare-apply.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'

/** Returns the declaration that needs no approval, or undefined if the apply needs a change request. */
export function directDeclaration(
  preparation: Preparation,
  { input, from }: PreparedApply,
): DeclareBody | undefined {
  const { view } = preparation
  const body = declarationOf(input)
  // Without `from`, the input only records a denial.
  if (from === undefined || !isUser(input.by)) return body
  const user = writerOf(view, input.by)
  if (!needsApproval(view, user, body)) return body
  if (!onlyReverts(preparation, body)) return undefined
  const undo = { ...body, action: UNDO_ACTION }
  const refusal =
    findMap(body.job.replaces ?? [], id => checkUndo(view, user, id)) ??
    checkPaths(view, user, from.removed ?? [], 'admin') ??
    checkDeclared([], view, user, undo, FOLD_VERSION)
  return refusal === undefined ? undo : undefined
}

/** A read-only key previews the apply of a key in the same teams. The fold authorizes the real caller. */
function writerOf(view: StateView, principal: string): User {
  const user = userOf(view, principal)
  if (!user.isReader) return user
  return {
    ...user,
    isReader: false,
    isOperator: user.isOperator || user.teams.has(accessOf(view)?.operators ?? ''),
  }
}

function needsApproval(view: StateView, user: User, body: DeclareBody): boolean {
  return (
    body.sets.some(({ path, declare }) => declare !== null && approvalsIn(namespacesOf(view, path)) > 0) ||
    checkApprovals(view, user, body)?.code === 'KONOR_REQUEST_NEEDED'
  )
}

/** The planner recognizes a revert by its values and layers. No other change may pass without approval beside them. */
function onlyReverts(preparation: Preparation, body: DeclareBody): boolean {
  const { job, sets, groups, policies, documents } = body
  return (
    job.immediate === 'undo' &&
    documents === undefined &&
    !policies.some(policy => changesPolicy(preparation.view, policy)) &&
    groups.every(group => onlyRestoresLayers(preparation, body, group)) &&
    sets.every(({ path, declare }) => {
      const head = declaredSet(preparation, path)
      return !head.deleted && (declare === null || digestOf(declare.labels) === digestOf(head.labels))
    })
  )
}

/** A layer that left a group can be edited without approval, so it returns only with the values that it ran there. */
function onlyRestoresLayers(preparation: Preparation, { sets }: DeclareBody, group: GroupChange): boolean {
  const before = groupNamed(preparation.view, group.name)
  if (before === undefined) return false
  const { layering: _, ...spec } = group
  const { layering, committed, previous } = before
  if (changesWhatRuns(before, { ...spec, sets: before.sets, ...(layering && { layering }) })) return false
  return group.sets
    .filter(path => !before.sets.includes(path))
    .every(path => {
      const { digest } = sets.find(one => one.path === path)?.declare ?? declaredSet(preparation, path)
      return (committed?.pins[path] ?? previous?.pins[path])?.digest === digest
    })
}
