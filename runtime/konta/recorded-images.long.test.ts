import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { check, CHECKED, FAILED, oneApp, sh, SUCCESS } from './one-app.test.kit.ts'
import { pushVersion, startRegistry, tagVersion, testWithRegistry } from './registry.test.kit.ts'
import { docker, IMAGE, testWithDocker } from './server.test.kit.ts'
import { readState, writeState } from './state-file.ts'

function versionedApp(t: ExecutionContext) {
  const app = oneApp(t, 'health_timeout: 30')
  return {
    ...app,
    version: () => app.inside('web', 'echo $VERSION'),
    image: () => app.field('web', '.Image'),
    async rollBack(code: number): Promise<string> {
      const result = await app.konta('rollback', app.name)
      t.is(result.code, code, result.stderr)
      return result.stderr
    },
    /** Removes what 0.6.0 did not store. */
    async forgetDigests(): Promise<void> {
      await writeState(app.data, Object.assign(await readState(app.data), { imageDigests: undefined }))
    },
  }
}

/** An application that follows a tag. It ran the version `good`, and now runs `bad`. */
async function afterBadImage(t: ExecutionContext, whileGood = async (_id: string) => {}) {
  const app = versionedApp(t)
  const registry = await startRegistry(t)
  const image = `${registry.address}/${app.name}:latest`
  pushVersion(image, 'good')
  docker('pull', image)
  const good = docker('inspect', '-f', '{{.Id}}', image)
  await whileGood(good)
  await app.deploy({ services: { web: { ...CHECKED, image, pull_policy: 'always' } } })
  pushVersion(image, 'bad')
  await app.run()
  t.is(app.version(), 'bad')
  return { ...app, registry, good, prune: () => docker('rmi', '-f', good) }
}

testWithRegistry(
  'a rollback pulls a pruned image by a digest that an upgrade recorded',
  async (t: ExecutionContext) => {
    const app = await afterBadImage(t)
    await app.forgetDigests()
    await app.run()
    app.prune()
    await app.rollBack(SUCCESS)
    t.is(app.image(), app.good)
  },
)

testWithRegistry('a rollback tries the other registries of an image', async (t: ExecutionContext) => {
  const mirror = `${(await startRegistry(t)).address}/mirror:1`
  const app = await afterBadImage(t, async id => {
    docker('tag', id, mirror)
    docker('push', mirror)
  })
  app.prune()
  await app.registry.stop()
  await app.rollBack(SUCCESS)
  t.is(app.image(), app.good)
})

testWithRegistry(
  'a rollback without its image fails, and the running release is still repaired',
  async (t: ExecutionContext) => {
    const app = await afterBadImage(t)
    const archive = join(app.home, 'good.tar')
    docker('save', '-o', archive, app.good)
    app.prune()
    await app.forgetDigests()
    t.regex(
      await app.rollBack(FAILED),
      /of web is no longer on this server \(no registry digest.*konta unpin/,
    )
    t.like(await app.now(), { state: 'drifted' })
    docker('stop', `${app.name}-web-1`)
    await app.run(FAILED)
    t.is(app.version(), 'bad')
    docker('load', '-i', archive)
    await app.run()
    t.is(app.version(), 'good')
    t.like(await app.now(), { state: 'pinned' })
  },
)

testWithRegistry(
  'without a digest, a rollback accepts a tag that still has the image',
  async (t: ExecutionContext) => {
    const app = versionedApp(t)
    const repository = `${(await startRegistry(t)).address}/${app.name}`
    for (const version of ['1', '2']) {
      pushVersion(`${repository}:${version}`, version)
      await app.deploy({ services: { web: { ...CHECKED, image: `${repository}:${version}` } } })
    }
    docker('rmi', `${repository}:1`)
    await app.forgetDigests()
    await app.rollBack(SUCCESS)
    t.is(app.version(), '1')
  },
)

testWithRegistry(
  'an automatic rollback pulls an image that was pruned during the deployment',
  async (t: ExecutionContext) => {
    const app = versionedApp(t)
    const image = `${(await startRegistry(t)).address}/${app.name}:latest`
    const healthcheck = check('[ $$VERSION = good ] || { until [ -e /go ]; do sleep 0.1; done; false; }')
    pushVersion(image, 'good')
    await app.deploy({ services: { web: { ...CHECKED, image, healthcheck, pull_policy: 'always' } } })
    const good = app.image()
    pushVersion(image, 'bad')
    const running = app.run(FAILED)
    await pollUntil('the new image runs', () => app.version() === 'bad', { intervalMs: 200 })
    docker('rmi', good)
    docker('exec', `${app.name}-web-1`, ...sh(': > /go'))
    await running
    t.is(app.image(), good)
    t.regex((await app.now()).reason, /rolled back to \w+$/)
  },
)

testWithRegistry(
  'a repair does not replace a pruned image with one that was rejected',
  async (t: ExecutionContext) => {
    const app = versionedApp(t)
    const image = `${(await startRegistry(t)).address}/${app.name}:latest`
    const healthcheck = check('[ $$VERSION = good ]')
    pushVersion(image, 'good')
    await app.deploy({ services: { web: { ...CHECKED, image, healthcheck, pull_policy: 'always' } } })
    const [good, archive] = [app.image(), join(app.home, 'good.tar')]
    pushVersion(image, 'bad')
    await app.run(FAILED)
    docker('save', '-o', archive, good)
    docker('rm', '-f', `${app.name}-web-1`)
    docker('rmi', '-f', good)
    await app.forgetDigests()
    await app.run(FAILED)
    t.is(docker('ps', '-aq', '--filter', `name=${app.name}-web`), '')
    t.regex((await app.now()).reason, /no longer on this server .* did not become healthy/)
    docker('load', '-i', archive)
    await app.run(FAILED)
    t.is(app.version(), 'good')
  },
)

testWithDocker('a retried rollback does not run the image that the .env selects', async t => {
  const app = versionedApp(t)
  const folder = join(app.data, 'shared', app.name)
  mkdirSync(folder, { recursive: true })
  for (const version of ['good', 'bad']) {
    tagVersion(`${app.name}:${version}`, version)
    writeFileSync(join(folder, '.env'), `TAG=${version}\n`)
    await app.deploy({ services: { web: { ...CHECKED, image: `${app.name}:\${TAG}`, labels: { version } } } })
  }
  docker('rmi', `${app.name}:good`)
  t.regex(await app.rollBack(FAILED), /keeps its release .* is no longer on this server/)
  t.is((await app.konta('retry', app.name)).code, FAILED)
})

testWithDocker('a rollback builds a pruned image again, unless that yields the newer image', async t => {
  const app = versionedApp(t)
  const deploy = (label: string, lines: string) =>
    app.deploy(
      { services: { web: { ...CHECKED, image: undefined, build: '.', labels: { label } } } },
      { Dockerfile: lines },
    )
  const base = `${app.name}-base`
  await deploy('1', `FROM ${IMAGE}\nENV VERSION=own\n`)
  const own = app.image()
  tagVersion(base, 'good')
  await deploy('2', `FROM ${base}\nLABEL a=b\n`)
  const good = app.image()
  tagVersion(base, 'bad')
  await deploy('3', `FROM ${base}\nLABEL a=b\n`)
  docker('rmi', own, good)
  t.regex(await app.rollBack(FAILED), /a new build yields the image of another release/)
  t.regex(await app.rollBack(SUCCESS), /so it gets a new build/)
  t.is(app.version(), 'own')
})
