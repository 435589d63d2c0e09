import test from 'ava'
import { matchesGroup } from './group-filter.ts'
import { parseReceivers } from './receivers.ts'

const groupsOf = (yaml: string) =>
  parseReceivers(`a:\n  type: slack\n  url: https://chat.invalid/\n  groups: ${yaml}`, 'f', () => '')[0]
    ?.groups

test('a star matches any text, and a name matches only itself', t => {
  const names = ['prod', 'prod-eu', 'shop-prod', 'preprod', 'a.b', 'axb', 'aba']
  const matched = (pattern: string) => names.filter(name => matchesGroup([pattern], name)).join(' ')
  t.deepEqual(['prod', 'prod*', '*-prod', '*r*r*', 'a.b', 'ab*ba', '*'].map(matched), [
    'prod',
    'prod prod-eu',
    'shop-prod',
    'preprod',
    'a.b',
    '',
    names.join(' '),
  ])
})

test('groups is a name or a list, and anything else is refused without a quotation', t => {
  t.deepEqual(['prod', '[a, "*-b"]', '[]'].map(groupsOf), [['prod'], ['a', '*-b'], []])
  for (const yaml of ['', 'a, b', '[SECRET]', '{ a: b }', '["prod?"]', `[${'a,'.repeat(101)}]`])
    t.throws(() => groupsOf(yaml), { message: /^--alert-receivers f: a: groups: expected a list .*"]$/ })
  t.throws(() => groupsOf('[*-prod]'), { message: /must be quoted/ })
})
