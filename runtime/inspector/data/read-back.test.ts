import test from 'ava'
import type { Page } from '../../core/contract/views.ts'
import { readBack } from './read-back.ts'

/** A journal whose answers look at ten records each; every 25th tells something. */
function journalOf(head: number) {
  const journal = { head, asked: 0 }
  const ask = async <Body>(path: string) => {
    journal.asked++
    const from = Number(/cursor=(\d+)/.exec(path)?.[1] ?? journal.head)
    const looked = Array.from({ length: 10 }, (_, at) => from - at).filter(seq => seq > 0)
    const items = looked.filter(seq => seq % 25 === 0).map(seq => ({ id: `1-${seq}.0` }))
    const page = { items, next: from > 10 ? String(from - 10) : null }
    return { body: page as Body, timeline: 1, seq: journal.head }
  }
  return { journal, ask }
}

const idsOf = ({ items }: Page<{ readonly id: string }>): readonly string[] => items.map(({ id }) => id)

test('what happened long ago is found, however little was told since', async t => {
  const { journal, ask } = journalOf(120)
  const read = readBack(3, ask)
  const { signal } = new AbortController()
  const begun: number[] = []
  const first = await read('/audit?limit=3', signal, part => begun.push(part.items.length))
  t.deepEqual(idsOf(first), ['1-100.0', '1-75.0', '1-50.0'])
  t.is(first.next, '40')
  t.deepEqual([...new Set(begun)], [0, 1, 2])

  // Later only news is asked for, and nothing is told twice.
  journal.asked = 0
  journal.head = 126
  t.deepEqual(idsOf(await read('/audit?limit=3', signal, () => undefined)), [
    '1-125.0',
    '1-100.0',
    '1-75.0',
    '1-50.0',
  ])
  t.is(journal.asked, 1)

  // After a long time nobody knows what lies between: all is read again.
  journal.head = 10_000
  t.deepEqual(idsOf(await read('/audit?limit=3', signal, () => undefined)), [
    '1-10000.0',
    '1-9975.0',
    '1-9950.0',
  ])
})
