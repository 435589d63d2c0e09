import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Caller } from '../../control/caller.ts'
import type { Control } from '../../control/control.ts'
import type { AppView } from '../../control/fleet-views.ts'
import { idempotencyOf } from '../../engine/input-of.ts'
import { pageOf } from '../reads/page-of.ts'
import { submitPlain, type WritesContext } from '../writes/writes-context.ts'
import { type AppsBoard, keyOfApp, type TellNode } from './apps-board.ts'

/** The part of `Control` that is about applications. A follower has none: it asks the leader, whom agents tell. */
export function appsControl(
  board: AppsBoard,
  context: Pick<WritesContext, 'leader'>,
  tell: TellNode,
): Pick<Control, 'apps' | 'app' | 'steerApp'> {
  return {
    apps: page => pageOf<AppView, AppView>({ items: board.list(), keyOf: keyOfApp, view: app => app }, page),
    app: (node, name) => board.one(node, name),
    async steerApp(request, caller: Caller) {
      board.one(request.node, request.app)
      // The journal decides whether this caller may, and remembers who did it.
      const { node, app, action, to = null } = request
      await submitPlain(context, caller, 'steer-app', { node, app, action, to })
      const idempotency = idempotencyOf(caller)
      const once = idempotency === null ? {} : { request: digestOf([idempotency.key, idempotency.digest]) }
      await board.steer({ ...request, ...once }, tell)
      return board.one(request.node, request.app)
    },
  }
}
