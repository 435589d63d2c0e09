import test from 'ava'
import { RESTART_KEY_LENGTH_MAX, RESTART_KEYS_MAX } from '../../actors/domain/report.ts'
import { GroupDriver, generation, process } from './group-driver.test.kit.ts'
import {
  EMPTY_PROCESS_TABLE,
  isPersisted,
  listProcesses,
  type ProcessTable,
  processesToPersist,
  restoreProcesses,
  withConnected,
  withDisconnected,
  withRestartKeys,
} from './process-table.ts'

const NOW = { wallMs: 0, monotonicMs: 0 }
const SHOP = { process: 'shop', instance: '1' }
const keysIn = (table: ProcessTable) => listProcesses(table).flatMap(one => one.restartRequired ?? [])

test('restart keys outlast a lost connection and an agent restart, and end with their instance', t => {
  const connected = withConnected(EMPTY_PROCESS_TABLE, SHOP, NOW)
  const named = withRestartKeys(connected, SHOP, ['url'])
  t.false(isPersisted(named, processesToPersist(connected)))
  for (const table of [
    withDisconnected(named, SHOP, NOW),
    restoreProcesses(processesToPersist(named), NOW),
  ]) {
    t.deepEqual(keysIn(table), ['url'])
    t.deepEqual(keysIn(withConnected(table, SHOP, NOW)), ['url'])
    t.deepEqual(keysIn(withConnected(table, { ...SHOP, instance: '2' }, NOW)), [])
  }
})

test('a report omits repeated keys only above its size limit, and never exceeds the limit', t => {
  const reported = (...lists: string[][]) => {
    const driver = new GroupDriver()
    driver.desire({ committed: generation(1) })
    for (const [at, restartRequired] of lists.entries()) {
      driver.register(process(`p${at}`))
      driver.acknowledge(process(`p${at}`), { restartRequired })
    }
    return (driver.report.programs ?? []).map(one => one.restartRequired?.length ?? 0)
  }
  const longest = (fill: string) =>
    Array.from({ length: RESTART_KEYS_MAX }, (_, at) => `${at}`.padEnd(RESTART_KEY_LENGTH_MAX, fill))
  t.deepEqual(reported(['url'], ['url']), [1, 1])
  t.deepEqual(reported(longest('a'), longest('a'), ['url']), [RESTART_KEYS_MAX, 0, 1])
  t.deepEqual(reported(longest('a'), longest('b')), [RESTART_KEYS_MAX, 1])
})
