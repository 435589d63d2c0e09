import test from 'ava'
import { servicesToRun, traitsOf } from './compose-model.ts'

test('expects no container for a provider or a disabled service', t => {
  const services = { ai: { provider: { type: 'model' } }, off: { scale: 0 }, web: {} }
  t.deepEqual(Object.keys(servicesToRun({ services })), ['web'])
})

test('follows a tag only if a registry can move it to another image', t => {
  const traits = traitsOf({
    services: {
      always: { image: 'a:1', pull_policy: 'always' },
      plain: { image: 'a:1' },
      never: { image: 'a:1', pull_policy: 'never' },
      digest: { image: 'a@sha256:1', pull_policy: 'always' },
      built: { image: 'own:1', build: {} },
      worker: { image: 'own:1' },
    },
  })
  t.deepEqual(
    Object.entries(traits).flatMap(([name, { tag }]) => (tag ? [[name, tag.isAlways]] : [])),
    [
      ['always', true],
      ['plain', false],
    ],
  )
})
