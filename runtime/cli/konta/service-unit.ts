import { resolve } from 'node:path'
import process from 'node:process'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { KontaSettings } from '../../konta/settings.ts'
import { type Environment, readSettings } from './read-settings.ts'

const SECRETS = [
  {
    variable: 'KONTA_TOKEN',
    setting: 'repository.token_file',
    in: ({ repositories: [only] }: KontaSettings) => only?.token,
  },
  {
    variable: 'KONTA_WEBHOOK_SECRET',
    setting: 'webhook.secret_file',
    in: ({ webhookSecret }: KontaSettings) => webhookSecret,
  },
] as const

/**
 * Secrets must be in files, because the service does not inherit this shell's variables and units are world-readable.
 */
export async function refuseShellOnlySecrets(config: string, env: Environment): Promise<void> {
  const unset = Object.fromEntries(SECRETS.map(({ variable }) => [variable, undefined]))
  const [here, there] = [await readSettings(config, env), await readSettings(config, { ...env, ...unset })]
  const errors = SECRETS.filter(
    secret => secret.in(here) !== undefined && secret.in(there) === undefined,
  ).map(({ variable, setting }) => ({
    file: config,
    message: `${variable} is set only in this shell: write its value to a file and set ${setting} to that file`,
  }))
  if (errors.length === 0) return
  throw new KonorError('KONOR_CLI_CONFIG_INVALID', `${config}: ${errors[0]?.message}`, {
    errors,
    help: 'No unit was written, because the service would start without this secret.',
  })
}

/** Returns the systemd unit that runs `konta watch`. */
export function unitOf(config: string, data: string): string {
  const node = process.execPath
  const script = process.argv[1] ?? ''
  const dockerHost = process.env['DOCKER_HOST']
  return `[Unit]
Description=Docker Compose applications from Git
After=docker.service network-online.target
Wants=network-online.target

[Service]
ExecStart="${node}" "${script}" watch --config "${resolve(config)}" --data "${resolve(data)}"
ExecReload=kill -HUP $MAINPID
${dockerHost === undefined ? '' : `Environment="DOCKER_HOST=${dockerHost}"\n`}Restart=always
RestartSec=5
# Only konta receives the stop signal, so that Compose can finish the current step.
KillMode=mixed

[Install]
WantedBy=multi-user.target
`
}
