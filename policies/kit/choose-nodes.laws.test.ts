import test from 'ava'
import * as fc from 'fast-check'
import { type EligibleNode, chooseNodes } from './choose-nodes.ts'

const fleet = fc
  .array(
    fc.record({
      zone: fc.constantFrom('a', 'b', 'c', undefined),
      offline: fc.boolean(),
      programs: fc.constantFrom('running' as const, 'none' as const),
    }),
    { maxLength: 12 },
  )
  .map(nodes =>
    nodes.map(({ zone, offline, programs }, index): EligibleNode => ({
      name: `n${index}`,
      offline,
      counts: !offline,
      programs,
      labels: () => (zone === undefined ? {} : { zone }),
    })),
  )

test('each zone gets its count of live nodes, preferring those with processes, and its own controls', async t => {
  const law = fc.property(fleet, fc.integer({ min: 1, max: 3 }), (nodes, count) => {
    const to = { perLabel: 'zone', count }
    const { members, controls } = chooseNodes(nodes, { to, control: to, salt: 's', members: [] })
    const isChosen = ({ name }: EligibleNode) => members?.includes(name) === true
    for (const zone of ['a', 'b', 'c', undefined]) {
      const own = nodes.filter(one => one.labels()['zone'] === zone)
      const live = own.filter(({ offline }) => !offline)
      const chosen = own.filter(isChosen)
      t.is(chosen.length, zone === undefined ? 0 : Math.min(count, live.length))
      t.false(chosen.some(({ offline }) => offline))
      if (chosen.some(({ programs }) => programs === 'none'))
        t.true(live.filter(({ programs }) => programs === 'running').every(isChosen))
      const compared = own.filter(({ name }) => controls.includes(name))
      t.true(compared.length <= (zone === undefined ? 0 : count) && !compared.some(isChosen))
    }
    t.deepEqual(chooseNodes(nodes.toReversed(), { to, salt: 's', members }).members, members)
  })
  await fc.assert(law)
})

test('a percentage applies to each zone separately and rounds up', t => {
  const nodes = ['a', 'a', 'a', 'a', 'b'].map((zone, index): EligibleNode => ({
    name: `${zone}${index}`,
    offline: false,
    counts: true,
    programs: 'running',
    labels: () => ({ zone }),
  }))
  const to = { perLabel: 'zone', count: '50%' }
  const { members, controls } = chooseNodes(nodes, {
    to,
    control: { ...to, count: 1 },
    salt: 's',
    members: [],
  })
  t.deepEqual([members?.map(name => name[0]), controls.map(name => name[0])], [['a', 'a', 'b'], ['a']])
})

test('control nodes by label prefer a node with a process', t => {
  const nodes = (['running', 'running', 'none'] as const).map((programs, index): EligibleNode => ({
    name: `${programs}-${index}`,
    offline: false,
    counts: true,
    programs,
    labels: () => ({ zone: 'a' }),
  }))
  const to = { where: { zone: 'a' }, count: 1 }
  t.regex(chooseNodes(nodes, { to, control: to, salt: 's', members: [] }).controls.join(), /^running-\d$/)
})

test('nodes with a missing process wait for the last wave only while they are at most a third', t => {
  const zonesOfWave = (missing: number) => {
    const nodes = ['a', 'a', 'b', 'b', 'c', 'c'].map((zone, index): EligibleNode => ({
      name: `${zone}${index}`,
      offline: false,
      counts: true,
      programs: index < missing ? 'missing' : 'running',
      labels: () => ({ zone }),
    }))
    const to = { perLabel: 'zone', count: 1 }
    return chooseNodes(nodes, { to, salt: 's', members: ['c5'] }).members?.map(name => name[0])
  }
  t.deepEqual(zonesOfWave(2), ['b', 'c'])
  t.deepEqual(zonesOfWave(5), ['a', 'b', 'c'])
})
