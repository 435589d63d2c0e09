import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import type { DeploymentView } from '../../runtime/core/contract/deployment-views.ts'
import type { NeedsView } from '../../runtime/core/contract/overview-views.ts'
import type { UpgradeView } from '../../runtime/core/contract/upgrade-views.ts'
import { startPlatform } from './platform.test.kit.ts'

const CATALOG = `apiVersion: konorkestra/v1
kind: Policy
metadata: { name: careful }
spec: { uses: gradual, with: { waves: [{ where: { env: staging } }, 100%], bake: 1s, promote: manual } }
---
apiVersion: konorkestra/v1
kind: Offer
metadata: { name: db }
spec:
  form: { properties: { peer: { type: string, default: none } } }
  engines: [{ terraform: m, runners: runners }]
  upgrade: { policy: careful }
`

/** Each release replaces the resource. */
const moduleOf = (release: number): string => `variable "peer" { type = string }
resource "terraform_data" "db" { triggers_replace = [${release}] }
output "host" { value = "db-${release}" }
output "peer" { value = var.peer }
`

test('a module change in a Source replaces resources in waves and can be rolled back', async t => {
  const { home, konor, apply, ask, until, ended, runner, central, up, journalOf } = await startPlatform(
    t,
    'terraform',
  )
  const expectExit = async (code: number, commandLine: string): Promise<string> => {
    const ran = await konor(commandLine.split(' '))
    t.is(ran.code, code, `${commandLine}: ${ran.out}${ran.err}`)
    return ran.out + ran.err
  }
  const upgrade = (what: string, holds: (found: UpgradeView) => boolean) =>
    until(what, () => ask<UpgradeView>('GET', 'catalog/db/rollout'), holds)
  // A plan returns to the approval gate if an output that it references has changed.
  const promote = (path: string, version: number) =>
    until(
      `${path} runs version ${version}`,
      async () => {
        const found = await ask<DeploymentView>('GET', `deployments${path}`)
        if (found.state === 'paused') await ask('POST', `deployments${path}/rollout/promote`, {})
        return found
      },
      ({ running }) => running === version,
    )
  const folder = join(home, 'catalog')
  const release = (number: number) => {
    writeFileSync(join(folder, 'm/main.tf'), moduleOf(number))
    return expectExit(0, 'source sync platform')
  }
  mkdirSync(join(folder, 'm'), { recursive: true })
  writeFileSync(join(folder, 'db.yaml'), CATALOG)
  writeFileSync(join(folder, 'm/main.tf'), moduleOf(1))
  await apply('Source', { name: 'platform' }, { url: folder, interval: '1s' })
  await release(1)
  await runner('r1', 'runners')
  await ended(await apply('Deployment', { path: '/shop/a', labels: { env: 'staging' } }, { uses: 'db' }))
  const peer = { $output: '/shop/a#host' }
  await ended(await apply('Deployment', { path: '/shop/b' }, { uses: 'db', with: { peer } }))

  await release(2)
  await promote('/shop/a', 2)
  await upgrade('the first wave is through', ({ reason }) => reason.includes('is complete'))
  const { items } = await ask<NeedsView>('GET', 'needs')
  t.like(
    items.find(({ kind }) => kind === 'upgrade-waits'),
    { cases: [{ name: 'db' }] },
  )
  await expectExit(0, 'rollout promote offer/db')
  await promote('/shop/b', 2)
  await expectExit(0, 'wait offer/db --for=succeeded')
  t.regex(await expectExit(0, 'config get /shop/b'), /host +"db-2[^]*peer +"db-2/)

  await expectExit(0, 'rollout undo offer/db')
  await promote('/shop/a', 1)
  process.kill(central.pid, 'SIGKILL')
  await central.exited
  await up()
  await promote('/shop/b', 1)
  await expectExit(0, 'wait offer/db --for=undone')
  await release(2)
  t.like(await ask<UpgradeView>('GET', 'catalog/db/rollout'), { state: 'undone', number: 1 })
  t.regex(await expectExit(0, 'config get /shop/b'), /host +"db-1[^]*peer +"db-1/)
  await expectExit(0, `journal verify --data ${await journalOf()}`)
})
