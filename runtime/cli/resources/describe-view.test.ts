import test from 'ava'
import { nodesSection } from '../../core/kinds/group/node-sections.ts'
import { describeView } from './describe-view.ts'

const APPLIED = { liveness: 'alive', active: 2, programs: 'running', processes: [] }
const REJECTED = { progress: { revision: 2, phase: 'rejected', reason: 'bad port' } }

async function describe(size: number, fieldsOf: (index: number) => object | undefined) {
  const nodes = Array.from({ length: size }, (_, index) => ({
    node: `n${index}`,
    ...APPLIED,
    ...fieldsOf(index),
  }))
  const client = { get: async () => ({ committed: { revision: 2 } }), list: async () => nodes }
  const spec = { name: 'group/web', route: '', columns: [], parts: [nodesSection] }
  const printable = await describeView(client as never, spec)
  const listed = (isWide: boolean): string[] => printable.text(isWide, false).match(/\bn\d+/g) ?? []
  return { nodes, data: printable.data, text: printable.text(false, false), listed }
}

test('a large group shows counts and the nodes with problems, and keeps its data', async t => {
  const problems = [{ absent: true }, { liveness: 'offline' }, REJECTED]
  const { nodes, data, text, listed } = await describe(51, index => problems[index])
  t.regex(text, /rejected +1\s+offline +1\s+applied +48\s+absent +1/)
  t.deepEqual(listed(false), ['n2', 'n1', 'n0'])
  t.is(listed(true).length, 51)
  t.deepEqual(data, { committed: { revision: 2 }, nodes })
  t.is((await describe(50, () => ({}))).listed(false).length, 50)
})

test('many nodes in progress do not hide a failed one', async t => {
  const fallback = { from: 2, reason: 'crash loop' }
  const { text, listed } = await describe(90, index => ({ active: 1, ...(index === 89 && { fallback }) }))
  t.regex(text, /first 50 of 90/)
  t.deepEqual([listed(false).length, listed(false)[0]], [50, 'n89'])
})
