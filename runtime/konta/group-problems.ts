import type { GroupProblem } from './group-values.ts'
import type { Looked } from './look.ts'
import type { KontaSettings } from './settings.ts'
import type { KontaState } from './state.ts'

/** Groups whose values, or whose commit, do not run here, and why: their policy hears it. */
export function problemsOf(
  { repositories }: Pick<KontaSettings, 'repositories'>,
  looked: Looked,
  state: KontaState,
  isPatient: boolean,
): Map<string, GroupProblem> {
  const problems = new Map<string, GroupProblem>()
  for (const { name, repository, group, mayPass: isAway = false } of looked.apps) {
    const app = state.apps[name]
    const { state: now = 'blocked', reason = 'it was not looked at', pausedAt } = app ?? {}
    // That somebody went back here, or works on it, is no word against what all others may have.
    if (now === 'healthy' || now === 'pinned' || pausedAt) continue
    const from = looked.repositories.find(one => one.name === repository)?.group
    const problem = {
      reason: `${name} is ${now}: ${reason}`,
      mayPass: isPatient && (isAway || Boolean(app?.again)),
    }
    for (const one of [group, from])
      // What is sure says more than what may pass.
      if (one !== undefined && problems.get(one)?.mayPass !== false) problems.set(one, problem)
  }
  for (const { name, commitFrom } of repositories) {
    const error = looked.unread.get(name)
    if (error === undefined || commitFrom === undefined) continue
    // Only where there is a next pass can it be over by then.
    const mayPass = isPatient && error.details['mayPass'] === true
    problems.set(commitFrom.group, { reason: error.message, mayPass })
  }
  return problems
}
