import test from 'ava'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Topology } from '../cluster/topology.ts'
import { describeFault, drawFaults, FAULT_KINDS } from './fault.ts'

const nodes = ['n1', 'n2'].map(name => ({
  name,
  groups: ['web'],
  processes: [{ name: 'a', group: 'web' }],
}))
const alone: Topology = { groups: [], nodes, gossip: 'lan' }
const several: Topology = { ...alone, centrals: 3, log: 'stream' }

const draw = (topology: Topology, count: number) =>
  drawFaults(new SeededRandom('faults'), topology, { kinds: FAULT_KINDS, count, withinMs: 1_000 })

test('every applicable fault kind is drawn and has a readable description', t => {
  const faults = [...draw(alone, 1_500), ...draw(several, 1_500)]
  t.deepEqual(
    FAULT_KINDS.filter(kind => !faults.some(fault => fault.kind === kind)),
    [],
  )
  for (const fault of faults) t.notRegex(describeFault(fault), /undefined|NaN|\[object/)
})

test('faults are drawn independently, and a single central gets no leader or log faults', t => {
  const few = draw(alone, 200)
  t.deepEqual(
    draw(alone, 400).filter(({ id }) => few.some(fault => fault.id === id)),
    few,
  )
  t.false(few.some(({ kind }) => kind.startsWith('leader-') || kind.startsWith('log-')))
})
