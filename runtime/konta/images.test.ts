import test from 'ava'
import { obtainImages } from './images.ts'

test('does not pull an image that one service builds and another uses', async t => {
  const calls: (readonly string[])[] = []
  const bring = (action: string) => async (services: readonly string[]) => {
    calls.push([action, ...services])
    return { code: 0, stdout: '', stderr: '' }
  }
  const image = 'test.invalid/shop:1.4'
  const services = { web: { image, build: {} }, worker: { image }, db: { image: 'test.invalid/db:1' } }
  await obtainImages({ project: 'shop', services, build: bring('build'), pull: bring('pull') })
  t.deepEqual(calls, [
    ['build', 'web'],
    ['pull', 'db'],
  ])
})
