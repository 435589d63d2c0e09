import test from 'ava'
import type { Page } from '../../core/contract/views.ts'
import { readNewestFirst } from './read-newest-first.ts'

/** A fake journal that scans ten records per request. Every 25th record yields an item. */
function journalOf(head: number) {
  const journal = { head, asked: 0 }
  const fetchPage = async <Body>(path: string) => {
    journal.asked++
    const from = Number(/cursor=(\d+)/.exec(path)?.[1] ?? journal.head)
    const scanned = Array.from({ length: 10 }, (_, at) => from - at).filter(seq => seq > 0)
    const items = scanned.filter(seq => seq % 25 === 0).map(seq => ({ id: `1-${seq}.0` }))
    const page = { items, next: from > 10 ? String(from - 10) : null }
    return { body: page as Body, timeline: 1, seq: journal.head }
  }
  return { journal, ask: fetchPage }
}

const idsOf = ({ items }: Page<{ readonly id: string }>): readonly string[] => items.map(({ id }) => id)

test('finds old items even if few later records match', async t => {
  const { journal, ask: fetchPage } = journalOf(120)
  const read = readNewestFirst(3, fetchPage)
  const { signal } = new AbortController()
  const partialSizes: number[] = []
  const first = await read('/audit?limit=3', signal, part => partialSizes.push(part.items.length))
  t.deepEqual(idsOf(first), ['1-100.0', '1-75.0', '1-50.0'])
  t.is(first.next, '40')
  t.deepEqual([...new Set(partialSizes)], [0, 1, 2])

  // Later reads fetch only new items, without duplicates.
  journal.asked = 0
  journal.head = 126
  t.deepEqual(idsOf(await read('/audit?limit=3', signal, () => undefined)), [
    '1-125.0',
    '1-100.0',
    '1-75.0',
    '1-50.0',
  ])
  t.is(journal.asked, 1)

  // After a long gap, everything is read again.
  journal.head = 10_000
  t.deepEqual(idsOf(await read('/audit?limit=3', signal, () => undefined)), [
    '1-10000.0',
    '1-9975.0',
    '1-9950.0',
  ])
})
