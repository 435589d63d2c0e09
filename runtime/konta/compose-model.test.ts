import test from 'ava'
import { servicesToRun, traitsOf } from './compose-model.ts'

test('no container is expected of a provider, nor of a service that is turned off', t => {
  const services = { ai: { provider: { type: 'model' } }, off: { scale: 0 }, web: {} }
  t.deepEqual(Object.keys(servicesToRun({ services })), ['web'])
})

test('a tag is followed only where a registry can have another image under it', t => {
  const traits = traitsOf({
    always: { image: 'a:1', pull_policy: 'always' },
    plain: { image: 'a:1' },
    never: { image: 'a:1', pull_policy: 'never' },
    digest: { image: 'a@sha256:1', pull_policy: 'always' },
    built: { image: 'own:1', build: {} },
    worker: { image: 'own:1' },
  })
  t.deepEqual(
    Object.entries(traits).flatMap(([name, { tag }]) => (tag ? [[name, tag.isAlways]] : [])),
    [
      ['always', true],
      ['plain', false],
    ],
  )
})
