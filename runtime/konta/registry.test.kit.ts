import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { docker, IMAGE, testWithDocker } from './server.test.kit.ts'

const hasRegistry = spawnSync('docker-registry', ['--version']).status === 0
export const testWithRegistry = hasRegistry ? testWithDocker : testWithout('this test needs docker-registry')

/** Starts an empty registry on loopback. */
export async function startRegistry(t: ExecutionContext) {
  const address = `127.0.0.1:${await freePort()}`
  const file = join(tempDir(t), 'registry.yaml')
  writeFileSync(file, JSON.stringify({ version: '0.1', storage: { inmemory: {} }, http: { addr: address } }))
  const registry = spawn('docker-registry', ['serve', file], { stdio: 'ignore' })
  t.teardown(() => registry.kill())
  await pollUntil('the registry answers', () => fetch(`http://${address}/v2/`).then(Boolean, () => false))
  const stop = async (): Promise<void> => {
    registry.kill()
    await once(registry, 'exit')
  }
  return { address, stop }
}

/** Creates a local image whose variable `VERSION` is `version`. */
export function tagVersion(image: string, version: string): void {
  const id = docker('create', IMAGE)
  docker('commit', '--change', `ENV VERSION=${version}`, id, image)
  docker('rm', id)
}

/** Pushes such an image, and leaves no local copy. */
export function pushVersion(image: string, version: string): void {
  tagVersion(image, version)
  docker('push', image)
  docker('rmi', image)
}
