import test from 'ava'
import { parseFiles } from '../../../core/manifest/parse-manifests.ts'
import { createThreadReader, READS_WAITING_MAX } from './read-in-thread.ts'
import { KINDS } from '../../../kinds.ts'

const file = (name: string, { padding = 0, value = 1 } = {}) => ({
  file: `${name}.yaml`,
  text: `{ apiVersion: konorkestra/v1, kind: ConfigSet, metadata: { path: /${name} }, spec: { entries: { n: ${value} } } }\n${'#'.repeat(padding)}`,
})
const large = (name: string) => file(name, { padding: 300_000 })

test('large manifests are parsed one at a time, and rejected when the queue is full', async t => {
  const begun: (() => void)[] = []
  const read = createThreadReader(
    KINDS,
    sources => new Promise(resolve => begun.push(() => resolve(parseFiles(sources, KINDS)))),
  )
  const waiting = Array.from({ length: READS_WAITING_MAX + 1 }, (_, index) => read([large(`a${index}`)]))
  await t.throwsAsync(read([large('b')]), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  t.like(await read([file('small')]), [{ kind: 'ConfigSet' }], 'small ones do not wait')
  for (const reading of waiting) {
    await Promise.resolve()
    t.is(begun.length, 1)
    begun.pop()?.()
    await reading
  }
  const again = read([large('b')])
  await Promise.resolve()
  begun.pop()?.()
  t.like(await again, [{ path: '/b' }])
})

test('a second submission parses only the files that changed, and still finds duplicates', async t => {
  const parsed: string[] = []
  const read = createThreadReader(KINDS, async sources => {
    parsed.push(...sources.map(one => one.file))
    return parseFiles(sources, KINDS)
  })
  await read([large('a'), file('b')])
  t.like(await read([file('b', { value: 2 }), large('a')]), [{ entries: { n: 2 } }, { path: '/a' }])
  t.deepEqual(parsed, ['a.yaml', 'b.yaml'])
  await t.throwsAsync(read([large('a'), { ...file('a'), file: 'copy.yaml' }]), { message: /duplicate/ })
})
