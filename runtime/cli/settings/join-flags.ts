// The flags of `konor run --join`. A plain `konor run` loads this file, so it imports nothing of the agent.
import type { Command } from 'commander'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { camelCase, optionOf } from './resolve-settings.ts'
import type { Setting } from './setting.ts'
import { SETTINGS } from './settings.ts'

/** The agent's settings that `--join` takes, with what differs from `konor agent`. `konor run` has `--socket`. */
const AGENT_FLAGS: Readonly<Record<string, Partial<Setting>>> = {
  token: {},
  'token-file': {},
  data: {
    help: 'Data directory. Default: a folder for this command, in KONOR_DATA or the default data directory.',
  },
  name: { help: 'Node name. Default: the host name and a random suffix, which the data directory keeps.' },
  label: {},
  'socket-group': {},
  'socket-mode': {},
  'seal-key-file': {},
  gossip: {},
  metrics: {},
  swarm: {},
  'swarm-bootstrap': {},
  'cloud-metadata': {},
  'log-level': { fallback: 'warn' },
}

export const JOIN_FLAGS: readonly string[] = ['join', ...Object.keys(AGENT_FLAGS)]

export function declareJoinFlags(command: Command): void {
  command.option(
    '--join',
    'start an agent for this command alone, and stop it at the end; the flags below configure that agent',
  )
  for (const setting of SETTINGS)
    if (setting.section === 'agent' && Object.hasOwn(AGENT_FLAGS, setting.name))
      command.addOption(optionOf({ ...setting, ...AGENT_FLAGS[setting.name] }))
}

/** Throws `KONOR_RUN_USAGE` for an agent's flag without `--join`, and for `--join` with `--services`. */
export function refuseMisplacedJoinFlags(command: Command): void {
  const isGiven = (name: string): boolean => command.getOptionValueSource(camelCase(name)) === 'cli'
  const given = JOIN_FLAGS.find(isGiven)
  if (given !== undefined && isGiven('services'))
    throw new KonorError('KONOR_RUN_USAGE', `--${given} cannot be combined with --services`, {
      help: 'Start `konor agent` for several services, or give each its own `konor run --join`.',
    })
  if (given !== undefined && given !== 'join')
    throw new KonorError('KONOR_RUN_USAGE', `--${given} needs --join`, {
      help: `Add --join to start an agent for this command, or pass --${given} to \`konor agent\`.`,
    })
}
