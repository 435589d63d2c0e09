import test from 'ava'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { HEARTBEAT_POLL_MS, HeartbeatSource } from './heartbeat-source.ts'

function setup(read: () => Uint8Array | undefined) {
  const clock = new VirtualClock()
  const samples: number[] = []
  const errors: string[] = []
  const logger: Logger = { ...silentLogger, error: (_fields, message) => void errors.push(message) }
  const onRead = (heartbeat: Uint8Array): void => void samples.push(heartbeat[0] ?? -1)
  return {
    clock,
    told: samples,
    complaints: errors,
    source: new HeartbeatSource({ clock, logger, read, onRead }),
  }
}

test('statistics are sampled at start and every five seconds until stop', t => {
  let n = 0
  const { clock, told: samples, source } = setup(() => Uint8Array.of(++n))
  source.start()
  clock.advanceBy(HEARTBEAT_POLL_MS * 2)
  t.deepEqual(samples, [1, 2, 3])
  t.deepEqual([...(source.latest ?? [])], [3])
  source.stop()
  clock.advanceBy(HEARTBEAT_POLL_MS * 2)
  t.is(samples.length, 3)
})

test('oversized or unreadable statistics are logged once and never sent', t => {
  const answers: (() => Uint8Array | undefined)[] = [
    () => new Uint8Array(193),
    () => {
      throw new Error('no /proc here')
    },
    () => undefined,
    () => Uint8Array.of(7),
  ]
  const { clock, told: samples, complaints: errors, source } = setup(() => answers.shift()?.())
  source.start()
  t.is(source.latest, undefined)
  clock.advanceBy(HEARTBEAT_POLL_MS * 3)
  t.deepEqual(samples, [7])
  t.is(errors.length, 1)
})
