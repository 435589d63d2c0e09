import { runCommand } from '../lib/ports/node/run-command.ts'
import { type Compose, type Obstacle, projectTakenProblem } from './compose.ts'
import type { ComposeModel } from './compose-model.ts'
import { keptUntilReason, type Step } from './plan-pass.ts'
import type { Releases } from './releases.ts'
import { situationOf, type SituationContext } from './run-step.ts'

interface DryRunContext extends SituationContext {
  readonly compose: Compose
  readonly releases: Releases
}

/** Replaces each step that a real sync would refuse with a `block` step. It pulls and starts nothing. */
export async function checkSteps(tools: DryRunContext, steps: readonly Step[]): Promise<readonly Step[]> {
  const models = new Map<string, ComposeModel>()
  const problems = new Map<string, string>()
  const obstacles = new Map<string, Obstacle>()
  for (const step of steps) {
    const { app } = step
    const wanted = tools.apps.get(app)
    if (!('release' in step)) continue
    const request = { ...situationOf(tools, app), app, isRestore: step.do === 'heal' }
    try {
      const { content } = step.release
      const isEarlier = wanted?.content !== content
      const release = { source: wanted?.source, app, content, files: isEarlier ? undefined : wanted.files }
      const check = (folder: string) => tools.compose.check({ ...request, folder })
      const { model, obstacle } = await tools.releases.withPreview(release, check, isEarlier)
      if (obstacle !== undefined) obstacles.set(app, obstacle)
      const [rival] = [...models].find(([, { name }]) => name === model.name) ?? []
      if (rival === undefined) models.set(app, model)
      else problems.set(app, projectTakenProblem(model.name ?? app, rival))
    } catch (thrown) {
      problems.set(app, (thrown as Error).message)
    }
  }
  for (const kind of ['network', 'volume'] as const) {
    const all = [...models].flatMap(([app, model]) =>
      Object.values(model[`${kind}s`] ?? {}).map(({ name, external = false }) => ({ app, name, external })),
    )
    for (const { app, name } of all) {
      // Another application may create it in the same sync.
      if (all.some(one => one.name === name && !one.external)) continue
      if ((await runCommand('docker', [kind, 'inspect', '--', name])).code !== 0)
        problems.set(app, `external ${kind} ${name} does not exist`)
    }
  }
  for (const [app, { holder, problem, network }] of obstacles) {
    const willChange = steps.some(
      step => step.app === holder && (step.do === 'deploy' || step.do === 'remove'),
    )
    const stays = Object.values(models.get(holder)?.networks ?? {}).some(({ name }) => name === network)
    if (!willChange || stays || problems.has(holder)) problems.set(app, problem)
  }
  return steps.map(step => {
    const awaited = step.do === 'remove' ? step.after?.find(name => problems.has(name)) : undefined
    const reason = awaited === undefined ? problems.get(step.app) : keptUntilReason(awaited)
    return reason === undefined ? step : { do: 'block', app: step.app, reason }
  })
}
