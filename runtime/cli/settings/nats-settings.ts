import type { Command } from 'commander'
import type { NatsAccess } from '../../journal/jetstream/nats-address.ts'
import { NATS_ACCESS_SETTINGS } from './service-declarations.ts'

/** Declares the NATS flags of `konor up` on another command. */
export function declareNatsAccess(command: Command): void {
  for (const { name, value, help } of NATS_ACCESS_SETTINGS)
    command.option(value === undefined ? `--${name}` : `--${name} <${value}>`, help)
}

/** @param valueOf Returns the value of a setting, by its name. */
export function natsAccessOf(valueOf: (name: string) => unknown): NatsAccess {
  const text = (name: string): string | undefined => {
    const value = valueOf(name)
    return typeof value === 'string' ? value : undefined
  }
  return {
    credsFile: text('nats-creds'),
    nkeyFile: text('nats-nkey'),
    user: text('nats-user'),
    passwordFile: text('nats-password-file'),
    tlsCaFile: text('nats-tls-ca'),
    tlsCertFile: text('nats-tls-cert'),
    tlsKeyFile: text('nats-tls-key'),
    isTlsFirst: valueOf('nats-tls-first') === true,
  }
}
