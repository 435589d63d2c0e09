// Installs `konor run --services FILE` as a systemd service beside the agent.
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import process from 'node:process'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { walkPath } from '../../../agent/run/walk-path.ts'
import { type Step, tryOutput } from './machine.ts'
import { isOurs, PATHS, quoted, SERVICE, systemctl, type DesiredInstall } from './service-steps.ts'
import { isSingleFile } from './single-file.ts'

export const SERVICES = 'konor-services'
const UNIT = `/etc/systemd/system/${SERVICES}.service`
const OTHERS_WRITE = 0o022
const STICKY = 0o1000

/** Validates the file, and returns the steps that run it. A service that already runs this content is unchanged. */
export function installServicesSteps(file: string, wanted: DesiredInstall): readonly Step[] {
  assertValid(file)
  assertOwnedByRoot(file)
  const [before, text] = [installedUnit(), unitOf(file, wanted)]
  if (before !== undefined && !isOurs(before))
    throw installError(`${UNIT} was not written by this command`, 'Remove that unit, or omit --services.')
  const isUp = ['is-enabled', 'is-active'].every(verb => tryOutput('systemctl', verb, SERVICES) !== undefined)
  if (text === before && isUp) return []
  return [
    { do: 'write', path: UNIT, text },
    systemctl('daemon-reload'),
    systemctl('enable', SERVICES),
    systemctl('restart', SERVICES),
  ]
}

export function uninstallServicesSteps(): readonly Step[] {
  if (!isOurs(installedUnit() ?? '')) return []
  return [systemctl('disable', '--now', SERVICES), { do: 'remove', path: UNIT }, systemctl('daemon-reload')]
}

/** A user who can change a folder or link on the path can replace the file. A sticky folder protects root's entries. */
export function assertOwnedByRoot(file: string): void {
  for (const { path, stats } of walkPath(file).steps) {
    const ignoresMode = stats.isSymbolicLink() || (stats.isDirectory() && (stats.mode & STICKY) !== 0)
    if (stats.uid !== 0 || (!ignoresMode && (stats.mode & OTHERS_WRITE) !== 0))
      throw installError(
        `root runs the commands in ${file}, but another user can change ${path}`,
        `Move the file to /etc/konor, or give ${path} to root and run chmod go-w on it.`,
      )
  }
}

function installedUnit(): string | undefined {
  return existsSync(UNIT) ? readFileSync(UNIT, 'utf8') : undefined
}

/** Uses another process, because the agent's bundle does not contain `konor run`. */
function assertValid(file: string): void {
  const script = isSingleFile() ? [] : process.argv.slice(1, 2)
  const line = [...script, 'run', '--services', file, '--dry-run']
  const { status, stderr } = spawnSync(process.execPath, line, { encoding: 'utf8' })
  if (status === 0) return
  const [why = ''] = stderr.replace(/^error \w+: /, '').split('\n')
  throw new KonorError('KONOR_CLI_CONFIG_INVALID', why, { help: 'Correct the file. Nothing was changed.' })
}

function installError(why: string, help: string): KonorError {
  return new KonorError('KONOR_CLI_INSTALL_FAILED', `${why}; nothing was changed`, { help })
}

/** The version and the digest make a later install restart the service after an upgrade or an edit. */
function unitOf(file: string, { program, version }: DesiredInstall): string {
  return `# Written by \`konor agent install\`. To customize it, run \`systemctl edit ${SERVICES}\`.
# Version ${version}, file digest ${createHash('sha256').update(readFileSync(file)).digest('hex')}
[Unit]
Description=Services that Konorkestra configures
Wants=${SERVICE}.service
After=${SERVICE}.service

[Service]
Type=exec
ExecStart=${[...program, 'run', '--services', file].map(quoted).join(' ')}
Environment=KONOR_SOCKET=${PATHS.socket}
EnvironmentFile=-/etc/konor/services.env
# Only konor run receives SIGTERM, so that each program gets its own stop signal.
KillMode=mixed
# A program that runs out of memory must not stop the other programs.
OOMPolicy=continue
Restart=on-failure
RestartSec=5s

[Install]
WantedBy=multi-user.target
`
}
