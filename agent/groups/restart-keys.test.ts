import test from 'ava'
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
