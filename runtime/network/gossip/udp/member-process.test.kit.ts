import { PRESETS, type PresetName } from '../core/config.ts'
import { startHost } from './host-cluster.test.kit.ts'

/**
 * Runs a member in its own process, with the arguments `NAME PRESET [SEED]`. Prints its address and then each event as
 * a JSON line, and exits when standard input closes.
 */
const [, , name = '', preset = 'lan', seed] = process.argv
const print = (line: object): void => void process.stdout.write(`${JSON.stringify(line)}\n`)

const { host } = await startHost({ name, config: PRESETS[preset as PresetName] }, print)
print({ address: host.address, id: host.member.self.id })
if (seed !== undefined) host.join([seed])
process.stdin.resume().once('end', () => process.exit())
