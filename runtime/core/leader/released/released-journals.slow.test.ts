import { readFileSync } from 'node:fs'
import test from 'ava'
import type { AnyStatechart } from '../../../../actors/domain/statechart.ts'
import { customStatechartNamed } from '../../../../policies/kit/policy-statechart.ts'
import { REGISTRY } from '../../../modules.ts'
import { Kernel } from '../../kernel/kernel.ts'
import { createStatechartRegistry } from '../../kernel/machine.ts'
import { readGoldenJournal, RELEASED_VERSIONS } from '../golden-journal.test.kit.ts'
import { guardsAndActionsOf, readReleases, replayWithHashes } from './released-journals.test.kit.ts'

const UNREACHED = 'runtime/core/kernel/golden/released/unreached.txt'

test('the journals of releases replay identically, and reach every guard and action that is not listed', t => {
  const reached = new Set<string>()
  const start = observedKernel(reached)
  const releases = readReleases()
  for (const { version, journals } of releases)
    for (const [index, { situation, records, checksums, stateHash }] of journals.entries()) {
      const title = `journal ${index} of ${version} (${situation})`
      let replayed: ReturnType<typeof replayWithHashes> | undefined
      t.notThrows(() => (replayed = replayWithHashes(start.fork(), records)), title)
      const diverged = records.find((_, at) => replayed?.checksums[at] !== checksums[at])
      t.is(diverged?.seq, undefined, `${title}: the state differs after this record`)
      t.is(replayed?.stateHash, stateHash, title)
    }
  for (const version of RELEASED_VERSIONS) {
    const kernel = start.fork()
    for (const record of readGoldenJournal(version).records) kernel.replay(record)
  }
  const released = new Set(releases.flatMap(({ names }) => names))
  t.deepEqual(
    guardsAndActionsOf(REGISTRY.statecharts).filter(name => released.has(name) && !reached.has(name)),
    readFileSync(UNREACHED, 'utf8').split('\n').filter(Boolean),
    `${UNREACHED} may only shrink. Remove each name that is reached or deleted. Record a journal for any other.`,
  )
})

/** Returns a kernel that adds each guard and action that it calls to `reached`. */
function observedKernel(reached: Set<string>): Kernel {
  const observe = (chart: AnyStatechart): AnyStatechart => {
    const wrap = <Args extends unknown[], Result>(
      table: Readonly<Record<string, (...args: Args) => Result>>,
    ) =>
      Object.fromEntries(
        Object.entries(table).map(([name, call]) => {
          const key = `${chart.kind} ${name}`
          const observed = (...args: Args): Result => {
            reached.add(key)
            return call(...args)
          }
          return [name, observed]
        }),
      )
    const { guards, updates, instructions } = chart
    return { ...chart, guards: wrap(guards), updates: wrap(updates), instructions: wrap(instructions) }
  }
  const statechartNamed = (name: string): AnyStatechart | undefined => {
    const chart = customStatechartNamed(name)
    return chart && observe(chart)
  }
  const statecharts = createStatechartRegistry(REGISTRY.statecharts.map(observe), { statechartNamed })
  return new Kernel(statecharts, REGISTRY.handlers)
}
