import test from 'ava'
import type { EntryDiff } from '../../core/contract/views.ts'
import { renderDiff } from './render-diff.ts'

const io = { paint: (_style: string, text: string): string => text, masksDiffs: false }

function changed(key: string, before: unknown, after: unknown): EntryDiff {
  return { key, op: 'changed', before, after } as EntryDiff
}

/** Returns the lines below the path's title. */
function rendered(...changes: readonly EntryDiff[]): readonly string[] {
  const text = renderDiff({ changed: true, sets: [{ path: '/web', changes }], groups: [] }, io)
  return text.split('\n').slice(2, -1)
}

const server = (port: number, ...more: readonly string[]): string =>
  ['http {', ...'abcdefgh', `  listen ${port};`, ...more, '}', ''].join('\n')

test('shows the changed lines of a file with context', t => {
  t.deepEqual(rendered(changed('nginx.conf', server(80), server(8080, '  gzip on;'))), [
    '~nginx.conf: 1 line changed, 1 added',
    '@@ -7,5 +7,6 @@',
    ' f',
    ' g',
    ' h',
    '-  listen 80;',
    '+  listen 8080;',
    '+  gzip on;',
    ' }',
  ])
})

test('shows the changed paths in a tree, even if it is single-line JSON', t => {
  const tree = (timeout: number, more: object = {}) => ({
    routes: { orders: { timeout, hosts: ['a', 'b'] }, 'v1.pay': { timeout: 1 }, ...more },
    notes: 'x'.repeat(200),
  })
  const paths = [
    '~flags.routes.orders.timeout: 5 → 10',
    '+flags.routes.users: {"timeout":3}',
    '-flags.routes["v1.pay"]: {"timeout":1}',
  ]
  const [before, after] = [tree(5), tree(10, { users: { timeout: 3 } })]
  Reflect.deleteProperty(after.routes, 'v1.pay')
  t.deepEqual(rendered(changed('flags', before, after)), paths)
  t.deepEqual(rendered(changed('flags', JSON.stringify(before), JSON.stringify(after))), paths)
  t.deepEqual(rendered(changed('order', { a: 1, b: 2 }, { b: 2, a: 1 })), [
    '~order: has its keys in a different order',
  ])
})

test('reports invisible changes: line endings, whitespace, zero-width and look-alike characters', t => {
  t.deepEqual(
    rendered(
      changed('ends', 'a\nb\n', 'a\r\nb\r\n'),
      changed('last', 'a\nb\n', 'a\nb'),
      changed('blank', 'a b\nc\n', 'a b \nc\n'),
      changed('tab', '\ta: 1\nb: 2\n', '    a: 1\nb: 2\n'),
      changed('mark', '\ufeffa', 'a'),
      changed('dash', '--flag', '–-flag'),
    ),
    [
      '~ends: all lines end in CRLF now',
      '~last: newline removed at end of file',
      '~blank: 1 line changed; one line differs only in trailing whitespace characters',
      '@@ -1,2 +1,2 @@',
      '-a·b',
      '+a·b·',
      ' c',
      '~tab: 1 line changed; one line differs only in whitespace characters',
      '@@ -1,2 +1,2 @@',
      '-\\ta:·1',
      '+····a:·1',
      ' b: 2',
      '-mark: "\\ufeffa"',
      '+mark: "a"  # only invisible characters differ',
      '-dash: "--flag"',
      '+dash: "\\u2013-flag"  # only look-alike characters differ',
    ],
  )
})

test('shows each changed part of a long line, and the size of a very large diff', t => {
  const options = (heap: string, last: string): string =>
    `-Xmx${heap} ${'-Dsome.option=value '.repeat(20)}-Dlast=${last}`
  const shown = rendered(changed('options', options('2g', 'a'), options('4g', 'b')))
  t.deepEqual(shown, [
    '~options, character 5: -Xmx2g -Dsome.option=v… → -Xmx4g -Dsome.option=v…',
    '~options, character 415: …on=value -Dlast=a → …on=value -Dlast=b',
  ])
  const many = (word: string): string => Array.from({ length: 10_000 }, (_, at) => `${word} ${at}\n`).join('')
  const [head, ...others] = rendered(changed('many', many('old'), many('new')))
  t.is(head, '~many: 10,000 lines changed')
  t.is(others.at(-1), '… and 19,000 more changed lines')
})

test('shows neither a sealed value nor the value before or after it', t => {
  const sealed = { $sealed: `1.${'k'.repeat(11)}.${'v'.repeat(22)}` }
  t.deepEqual(
    rendered(changed('token', 'hunter2', sealed), { key: 'pin', op: 'added', after: sealed } as EntryDiff),
    ['~token: changed (text became a sealed value)', '+pin: a sealed value'],
  )
  const typed = { ...changed('limit', 1, 2), resealed: false }
  t.deepEqual(rendered(typed), ['-limit: 1', '+limit: 2'], 'what the inspector calls another value is shown')
})

test('does not repeat changes that a group receives as declared', t => {
  const [limit, region] = [changed('limit', 1, 2), changed('region', 'eu', 'us')]
  const diff = (...changes: readonly EntryDiff[]) => ({
    changed: true,
    sets: [{ path: '/web', changes: [limit] }],
    groups: [{ group: 'shop', changes }],
  })
  t.regex(renderDiff(diff(limit), io), /\ngroup\/shop \(effective\): 1 key changes as shown above\n$/)
  t.regex(
    renderDiff(diff(limit, { ...region, from: '/late' }), io),
    /\n-region: eu\n\+region: us {2}# from \/late\n/,
  )
})

test('a group names the path whose value takes effect', t => {
  const [base, prod] = [changed('db', 1, 2), changed('db', 3, 4)]
  const sets = [
    { path: '/base', changes: [base] },
    { path: '/prod', changes: [prod] },
  ]
  const groups = [{ group: 'shop', changes: [{ ...prod, from: '/prod' }] }]
  t.regex(renderDiff({ changed: true, sets, groups }, io), /as shown above\n {2}from \/prod: db\n$/)
})
