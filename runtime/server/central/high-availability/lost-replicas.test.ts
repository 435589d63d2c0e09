import test from 'ava'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { LostReplicas } from './lost-replicas.ts'

test('a lost NATS server raises an alert, and a rolling restart does not', t => {
  const clock = new VirtualClock()
  const watch = new LostReplicas(clock)
  const alerts = [['n1'], ['n2'], ['n3'], ['n3'], []].map(unavailable => {
    watch.observe({ hasQuorum: true, detail: '', unavailable })
    clock.advanceBy(60_000)
    return watch.findings()?.length
  })
  t.deepEqual(alerts, [undefined, undefined, undefined, 1, 0])
})
