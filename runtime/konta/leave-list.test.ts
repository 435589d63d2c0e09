import test from 'ava'
import { parse } from 'yaml'
import { clipApps } from '../network/links/clip-text.ts'
import { parseModel } from './compose-model.ts'
import { leaveLine, leaveListOf } from './leave-list.ts'
import { refusalOf } from './require-data.ts'

const listOf = (leave: unknown) => leaveListOf({ 'x-konta': { leave } })
const numbered = (length: number) => Array.from({ length }, (_, at) => `v${at}`)
const committed = (line: string) => leaveListOf(parseModel(JSON.stringify(parse(line))))
const SHOP = { dataDir: '/konta', app: 'shop', model: {}, leave: [], isNewest: true }
const LOG = { text: 'mq would lose its log', names: ['/konta/shared/shop/log'] }

test('names the invalid entry, and limits the list', t => {
  for (const list of ['./log', { a: 1 }, numbered(1_001)])
    t.throws(() => listOf(list), { message: /must be a list of at most 1000/ })
  for (const entry of [1, null, '', '*', '../log', '~/log', 'a b', './a\nb', 'a'.repeat(4_097)])
    t.throws(() => listOf(['data', entry]), { message: /^entry 2 of x-konta.leave must be/ })
})

test('a printed line yields its entries, also if the list is full', t => {
  const entries = ['shop_cache', 'big/a', './', './a, b#', './da$ta', '/srv/"x"', 'db:/data', '123', 'null']
  t.deepEqual(committed(leaveLine(entries.slice(0, 2), entries.slice(1))), entries)
  t.deepEqual(committed(leaveLine(numbered(1_000), ['v0', 'new'])).slice(-3), ['v999', 'v0', 'new'])
})

test('an entry confirms only its own folder, in any spelling', async t => {
  const refusal = async (entry: string) => (await refusalOf({ ...SHOP, leave: listOf([entry]) }, [LOG])) ?? ''
  for (const entry of ['./log', './/log/', '/konta/shared/shop/log/']) t.is(await refusal(entry), '')
  for (const entry of ['./', 'log', './lo', '/konta'])
    t.true((await refusal(entry)).includes(`\`x-konta: { leave: [${entry}, ./log] }\``))
})

test('a rollback ignores the list, and prints no line', async t => {
  const refusal = await refusalOf({ ...SHOP, leave: ['./log'], isNewest: false }, [LOG])
  t.is(refusal, `${LOG.text}, or run \`konta run shop --allow-empty\` to start without it`)
})

test('a refusal reports an x-konta without a list', async t => {
  const model = parseModel('{ "x-konta": { "leaves": ["./log"] } }')
  t.regex((await refusalOf({ ...SHOP, model }, [LOG])) ?? '', /x-konta has no entry under `leave`/)
})

test('the line of a long refusal is complete, also in the report to central', async t => {
  const losses = numbered(12).map(name => ({ text: name.repeat(100), names: [name] }))
  const reason = (await refusalOf(SHOP, losses)) ?? ''
  const [report] = clipApps([
    { name: 'shop', state: 'failed', reason, wanted: null, applied: null, services: [] },
  ])
  t.true(report?.reason.includes(leaveLine([], numbered(12))))
  t.is(report?.reason.length, 256)
})
