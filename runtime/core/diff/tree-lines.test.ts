import test from 'ava'
import { diffValues } from './diff-values.ts'
import { treeLines } from './tree-lines.ts'

const BOUNDS = { lengthMax: 200, widthMax: 400, linesMax: 60 }

function linesOf(before: unknown, after: unknown) {
  const change = { key: 'k', before, after }
  return treeLines(change, diffValues(change, BOUNDS), BOUNDS)
}

const hosts = Array.from({ length: 30 }, (_, at) => `host-${at}`)

test('appending a list item adds one line, also for JSON in a string', t => {
  const [before, after] = [{ hosts }, { hosts: [...hosts, 'new'] }]
  for (const found of [linesOf(before, after), linesOf(JSON.stringify(before), JSON.stringify(after))])
    t.like(found, { text: { changed: 0, added: 1, removed: 0 }, members: ['hosts[30]'] })
})

test('returns undefined when paths show the change better than lines', t => {
  t.is(linesOf({ a: 1 }, { a: 2 }), undefined)
  t.is(linesOf({ hosts, file: 'a\nb\nc' }, { hosts, file: 'a\nB\nc' }), undefined)
  t.is(linesOf({ hosts }, JSON.stringify({ hosts: [] })), undefined)
  t.is(linesOf(JSON.stringify(hosts), ` ${JSON.stringify(hosts)}`), undefined)
})
