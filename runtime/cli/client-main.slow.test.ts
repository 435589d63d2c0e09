import test from 'ava'
import { createKonor } from '../../simulations/commands/konor.ts'
import { CLIENT_COMMANDS } from './client-commands.ts'
import { outcomeOf } from './outcome-of.test.kit.ts'

for (const verb of Object.keys(CLIENT_COMMANDS))
  test(`konor ${verb} has the same help in its own bundle and in the full program`, async t => {
    const { code, stdout } = await outcomeOf([verb, '--help'])
    const command = createKonor().commands.find(one => one.name() === verb)
    t.is(code, 0)
    t.true(stdout.startsWith(command?.helpInformation() ?? 'no such command'), stdout)
  })

for (const args of [
  ['get', 'gruops'],
  ['job', 'set'],
  ['wait', 'job/1', '--fro', 'committed'],
])
  test(`konor ${args.join(' ')} fails in the same way in its own bundle and in the full program`, async t => {
    const own = await outcomeOf([...args, '--output', 'table'])
    t.is(own.code, 2)
    // A flag before the command selects the full program.
    t.deepEqual(own, await outcomeOf(['--output', 'table', ...args]))
  })
