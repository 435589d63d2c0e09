import { openSync, writeSync } from 'node:fs'
import process from 'node:process'
import type { Change, Snapshot } from '../../agent/sdk/snapshot.ts'
import { connectClient } from '../../agent/sdk/connect.ts'
import { createEnvFaults } from '../../runtime/lib/ports/node/env-faults.ts'
import type { Observation } from './observation.ts'

/** The key that controls how readers handle a change: `ACTION` for all readers, or `ACTION PROCESS` for one. */
const BEHAVIOUR_KEY = 'behave'
const EXIT_CODE = 9

/**
 * Sample process for crash tests: `reader-process.js SOCKET PROCESS LOG GROUP…`. It subscribes through the SDK and
 * synchronously appends each snapshot to LOG, so that a kill loses none. The configuration can make it `reject` a
 * change, `hang` or `exit`.
 */
async function main([socket = '', name = '', log = '', ...groups]: readonly string[]): Promise<void> {
  const file = openSync(log, 'a')
  const faults = createEnvFaults(process.env)
  const instance = `${name}-${process.pid}`
  const write = ({ group, revision, activation, digest }: Snapshot): void => {
    const observation: Observation = { instance, group, revision, activation, digest }
    writeSync(file, `${JSON.stringify(observation)}\n`)
  }
  for (const group of groups) {
    const client = await connectClient({ group, process: name, instance, socket, settleMs: 50 }, { faults })
    write(client.snapshot)
    client.onChange(change => {
      write(change.next)
      return behave(name, change)
    })
  }
  process.stdout.write('READY\n')
}

function behave(name: string, { next }: Change): unknown {
  const [action, target = name] = String(next.values[BEHAVIOUR_KEY] ?? '').split(' ')
  if (target !== name) return undefined
  if (action === 'reject') throw new Error(`${name} is configured to reject revision ${next.revision}`)
  if (action === 'hang') return new Promise(() => undefined)
  if (action === 'exit') process.exit(EXIT_CODE)
  return undefined
}

await main(process.argv.slice(2))
