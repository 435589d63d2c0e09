// A real central and runner deliver to a real Git server that goes down.
import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { teamRepository } from '../../agent/engines/deliver/repository.test.kit.ts'
import type { UpgradeView } from '../../runtime/core/contract/upgrade-views.ts'
import { startGitDaemon } from '../kit/git-host.test.kit.ts'
import { NAME } from './deliver.test.kit.ts'
import { DB, startPlatform } from './platform.test.kit.ts'

async function startFlakyDelivery(t: ExecutionContext, deliver: object = {}) {
  const platform = await startPlatform(t, 'kubernetes')
  const { apply, home } = platform
  // The runner requires kubectl, but a delivery without Argo CD never calls it.
  writeFileSync(join(home, 'kubectl'), '#!/bin/sh\nexit 1\n', { mode: 0o755 })
  process.env['PATH'] = `${process.env['PATH']}${delimiter}${home}`
  const repository = teamRepository(t)
  const { host, url } = await startGitDaemon(t, repository.url)
  await apply('Source', { name: 'team' }, { url, target: true })
  const release = (name: string, more: object = {}) => {
    const files = { 'web/map.yaml': `{ apiVersion: v1, kind: ConfigMap, data: { release: ${name} } }` }
    const engines = [
      { kubernetes: 'web', runners: 'runners', deliver: { git: 'team', path: '{name}', ...deliver } },
    ]
    return apply('Offer', { name: 'web' }, { engines, files, driftCheckInterval: 'never', ...more })
  }
  await release('one')
  await platform.runner('r1', 'runners')
  const deploy = (path: string) => apply('Deployment', { path }, { uses: 'web' })
  return { ...platform, repository, host, release, deploy }
}

test.serial('an outage pauses an upgrade, which reverts nothing and continues afterwards', async t => {
  const { apply, ask, konor, until, ended, deploy, release, host, repository } = await startFlakyDelivery(t)
  for (const path of [DB, '/shop/b']) await ended(await deploy(path))
  const options = { waves: [1, '100%'], bake: '1s', failureBudget: 0, promote: 'manual' }
  await apply('Policy', { name: 'careful' }, { uses: 'gradual', with: options })
  await release('two', { upgrade: { policy: 'careful' } })
  const upgrade = () => ask<UpgradeView>('GET', 'catalog/web/rollout')
  await until('the first wave is complete', upgrade, ({ needsPerson }) => needsPerson)
  host.isDown = true
  await konor(['rollout', 'promote', 'offer/web'])
  const paused = await until('it is paused', upgrade, ({ state }) => state === 'paused')
  const { out } = await konor(['rollout', 'status', 'offer/web', '--no-follow'])
  t.regex(out, /paused: the upgrade is waiting for a Git host/)
  t.regex(paused.deployments[0]?.reason ?? '', /cannot access git:.*Connection reset/)
  host.isDown = false
  await until('it has finished', upgrade, ({ state }) => state === 'committed')
  t.deepEqual(repository.git('grep', '-h', 'release:', 'main').match(/one|two/g), ['two', 'two'])
  t.is(repository.authors().length, 5)
})

test.serial('a merged delivery outlasts an outage and a restart of central, and a new one fails', async t => {
  const platform = await startFlakyDelivery(t, { branch: 'konor/{name}' })
  const { konor, ask, until, deployment, inState, ended, deploy, host, repository, central, up } = platform
  const waitsFor = (pattern: RegExp) =>
    until(`it waits for ${pattern}`, deployment, found => pattern.test(found.waitsFor ?? ''))
  const job = await deploy(DB)
  await waitsFor(/^the merge of branch/)
  // The freeze holds the apply that follows the merge, so that the outage can begin between the two.
  await konor(['freeze'])
  const commit = repository.merge(`konor/${NAME}`)
  await waitsFor(/^konor thaw/)
  host.isDown = true
  await konor(['thaw'])
  t.like(await ended(await deploy('/shop/new')), { state: 'failed' })
  t.like(await ask('GET', 'deployments/shop/new'), { diagnostics: [{ isOutage: true }] })
  t.like(await waitsFor(/^the Git host, to repeat the apply on r1: cannot access/), { state: 'changing' })
  await central.stop()
  await up()
  host.isDown = false
  t.like(await inState('committed'), { delivery: { commit } })
  t.like(await ended(job), { state: 'succeeded' })
  t.deepEqual(repository.branches(), ['main'])
})
