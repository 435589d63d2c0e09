// Holds back one side of a service's move between applications while the other side cannot follow.

import { type Compose, stillWritesProblem } from './compose.ts'
import type { Step } from './plan-pass.ts'
import type { Handover } from './plan-storage.ts'
import { situationOf, type SituationContext } from './run-step.ts'

interface HandoverContext extends SituationContext {
  readonly compose: Pick<Compose, 'handovers'>
  readonly prune?: boolean
}

/**
 * Returns the applications that must keep their current release, with the reasons. A hold is not a failure, so it has
 * no backoff, and both sides proceed in the first sync that allows it.
 */
export async function heldApps(
  tools: HandoverContext,
  steps: readonly Step[],
): Promise<ReadonlyMap<string, string>> {
  const held = new Map<string, string>()
  const acting = steps.filter(step => step.do === 'deploy' || step.do === 'remove').map(({ app }) => app)
  const [first] = acting
  if (first === undefined || tools.allowEmpty === true) return held
  const { deployed, changing, leaving, preview } = situationOf(tools, first)
  const givers = [...changing, ...leaving].filter(app => deployed.includes(app))
  if (givers.length === 0 || changing.length + leaving.length < 2) return held
  const found: (Handover & { readonly app: string })[] = []
  const unreadable = new Set<string>()
  for (const app of changing) {
    const request = { ...situationOf(tools, app), app, warn: () => undefined }
    try {
      const own = await preview(app, folder => tools.compose.handovers({ ...request, folder }))
      found.push(...own.filter(({ from }) => givers.includes(from)).map(one => ({ ...one, app })))
    } catch {
      // Its own step reports why, and a hold would hide that.
      unreadable.add(app)
    }
  }
  for (const { app, from, old, isRefused } of found) {
    if (!isRefused || !acting.includes(from) || unreadable.has(from)) continue
    // A removal already waits for the new applications of its repository.
    const removal = steps.filter(step => step.do === 'remove').find(step => step.app === from)
    if (removal !== undefined && (tools.prune === true || removal.after?.includes(app) === true)) continue
    const override = removal === undefined ? `${from} --allow-empty` : '--prune'
    held.set(
      from,
      `${old.service} is kept, because it may have moved to ${app}, whose release is refused: see the status of ${app}, or run \`konta run ${override}\` to remove it now`,
    )
  }
  for (const { app, from, old, isRefused, isTakeover } of found) {
    if (isRefused || !isTakeover || !acting.includes(app)) continue
    // A stopped service counts too, because a repair would start it again.
    const leaves = acting.includes(from) && !held.has(from) && !unreadable.has(from)
    if (!leaves && !tools.state.appState(from).pausedAt) held.set(app, stillWritesProblem(from, old))
  }
  return held
}
