import test from 'ava'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeDisk } from '../../runtime/lib/ports/node/node-disk.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { openAgentStore } from '../store/agent-store.ts'
import { emptyRecord } from '../store/group-record.ts'
import { GROUPS_MAX } from './group-runtime.ts'
import { GroupHost } from './group-host.ts'

test('a node that has left the maximum number of groups can join new ones up to the limit', async t => {
  const store = await openAgentStore({
    disk: nodeDisk,
    dataDir: tempDir(t),
    random: new SeededRandom('host'),
  })
  const left = Array.from({ length: GROUPS_MAX }, (_, n) => ({
    ...emptyRecord(`left-${n}`, 7),
    member: false,
  }))
  await store.update(state => ({ ...state, groups: left }))
  const host = new GroupHost({
    store,
    bundles: {
      obtain: async () => ({ kind: 'offline', reason: 'none' }),
      collect: async () => {},
      stop: async () => {},
    },
    name: 'n1',
    onReport: () => {},
    clock: new VirtualClock(),
    logger: silentLogger,
    faults: noFaults,
  })
  await host.start()
  t.teardown(() => host.stop())
  for (let n = 0; n < GROUPS_MAX; n++) host.joined(`new-${n}`)
  t.is(host.groups().length, GROUPS_MAX)
  t.true(host.isMember('new-0'))
  t.false(host.joined('one-more'))
  t.false(host.joined('left-0'))
})
