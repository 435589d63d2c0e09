import type { TestCore } from '../../../core/leader/core.test.kit.ts'
import { manifest, startFakePlatform } from './fake-platform.test.kit.ts'

/** Runs a plain commit, a conflict, a superseded apply, Argo CD and a deletion, for the golden journal. */
export async function runDeliveryScenario(core: TestCore): Promise<void> {
  const ends: (() => unknown)[] = []
  const t = { teardown: (end: () => unknown) => void ends.push(end) }
  const { apply, retry, remove, control, stall } = await startFakePlatform(t, core, ['kubernetes'])
  const offer = (argocd: boolean): string => {
    const engines = [
      { kubernetes: 'web', runners: 'runners', deliver: { git: 'team', path: 'staging/{name}', argocd } },
    ]
    return manifest('Offer', { name: 'web' }, { engines, form: { additionalProperties: true } })
  }
  const web = (chosen: object, version = 1): string =>
    manifest('Deployment', { path: '/git/web' }, { uses: 'web', version, with: chosen })
  await apply(manifest('Source', { name: 'team' }, { url: 'git@git.example:team.git', target: true }))
  await apply(offer(false) + web({}))
  await apply(web({ fail: 'conflict' }))
  await retry('/git/web')
  await apply(offer(true))
  await apply(web({ size: 2 }, 2))
  const resume = stall('/git/web')
  await control('promote', '/git/web')
  await apply(web({ size: 2, count: 2 }, 2))
  await resume()
  await remove('/git/web')
  await control('promote', '/git/web')
  for (const end of ends) await end()
}
