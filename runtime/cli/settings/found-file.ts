// Anyone can put a `konor.yaml` into a repository, so a file that the user did not name must not direct their secrets.

import { existsSync, realpathSync } from 'node:fs'
import { dirname, resolve, sep } from 'node:path'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isLoopback } from '../../core/contract/rest-terms.ts'
import { DEFAULT_FILE, type Settings } from './resolve-settings.ts'

/** The systemd units start in this directory, and only an administrator can write to it. */
const SYSTEM_DIR = '/etc/konor'

/** The settings of central that name a server, with the settings whose secrets that server receives. */
const RECEIVERS: Readonly<Record<string, readonly string[]>> = {
  journal: ['nats-password-file', 'nats-nkey', 'nats-creds', 'nats-tls-key'],
  'oidc-issuer': ['oidc-client-secret-file', 'oidc-client-secret'],
  'otlp-endpoint': ['otlp-headers-file'],
}
/** Central publishes the content of this file. */
const PUBLISHED = 'oidc-cli-client-secret-file'

/** Returns the path of the file that the working directory supplies, unless the user named a file. */
export function foundFile(named: string | undefined): string | undefined {
  const file = resolve(DEFAULT_FILE)
  return named === undefined && existsSync(file) && dirname(file) !== realPath(SYSTEM_DIR) ? file : undefined
}

/** Whether the value of a setting comes from a file that the user did not name. */
export function isFound(settings: Settings, name: string): boolean {
  return settings.foundFile !== undefined && settings.origin(name) === 'file'
}

/** Whether a file is in the directory of the found file or below it. A symbolic link counts as its target. */
export function isBesideFoundFile({ foundFile: found }: Settings, file: string): boolean {
  return found !== undefined && realPath(file).startsWith(realPath(dirname(found)) + sep)
}

export function realPath(file: string): string {
  try {
    return realpathSync(file)
  } catch {
    // The reader of the file reports why it is unreadable.
    return resolve(file)
  }
}

/** Whether every URL of a comma-separated list stays on this machine. */
export function isLocalUrl(urls: string): boolean {
  return urls.split(',').every(one => isLoopback(URL.parse(one)?.hostname.replace(/^\[|\]$/g, '') ?? ''))
}

/** `effect` completes the sentence "the file would …". */
export function unconfirmed({ foundFile: found }: Settings, effect: string, other = ''): KonorError {
  return new KonorError(
    'KONOR_CLI_KEY_WITHHELD',
    `${found} was only found in the working directory, and would ${effect}`,
    { help: `If you trust that file, add --config ${DEFAULT_FILE}${other}. Nothing was sent.` },
  )
}

/** Throws if a found file would make central send or publish a secret from outside the file's directory. */
export function refuseRedirectedSecrets(settings: Settings): void {
  const isForeign = (name: string): boolean => {
    const value = settings.text(name)
    return value !== undefined && (name === 'oidc-client-secret' || !isBesideFoundFile(settings, value))
  }
  for (const [receiver, secrets] of Object.entries(RECEIVERS)) {
    const address = settings.text(receiver) ?? ''
    const secret = secrets.find(isForeign)
    if (isFound(settings, receiver) && secret && !address.startsWith('sqlite:') && !isLocalUrl(address))
      throw unconfirmed(settings, `send the secret of ${secret} to its own ${receiver}`)
  }
  if (isFound(settings, PUBLISHED) && isForeign(PUBLISHED))
    throw unconfirmed(settings, `publish ${settings.text(PUBLISHED)} as its ${PUBLISHED}`)
}
