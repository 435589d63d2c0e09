import test from 'ava'
import { bringImages } from './images.ts'

test('an image that one service builds and another one uses is asked of no registry', async t => {
  const calls: (readonly string[])[] = []
  const bring = (verb: string) => async (services: readonly string[]) => {
    calls.push([verb, ...services])
    return { code: 0, stdout: '', stderr: '' }
  }
  const image = 'test.invalid/shop:1.4'
  const services = { web: { image, build: {} }, worker: { image }, db: { image: 'test.invalid/db:1' } }
  await bringImages({ app: 'shop', services, build: bring('build'), pull: bring('pull') })
  t.deepEqual(calls, [
    ['build', 'web'],
    ['pull', 'db'],
  ])
})
