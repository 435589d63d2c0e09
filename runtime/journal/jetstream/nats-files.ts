import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { credsAuthenticator, nkeyAuthenticator } from '@nats-io/transport-node'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../../actors/domain/errors/unreadable-file.ts'
import type { NatsAccess } from './nats-address.ts'

/** Returns a function for each configured file, which reads and validates it. No error quotes a file. */
export function natsFileReaders(access: NatsAccess) {
  const reader = <Content>(file: string | undefined, read: (file: string) => Content) =>
    file === undefined ? undefined : () => read(file)
  return {
    credentials: reader(access.credsFile, readCredentials),
    seed: reader(access.nkeyFile, readSeed),
    password: reader(access.passwordFile, readPassword),
    authority: reader(access.tlsCaFile, readCertificate),
    identity: reader(access.tlsCertFile, file => readIdentity(file, access.tlsKeyFile ?? file)),
  }
}

/** The seed is on its own line. `nk -gen user -pubout` also writes the public key. */
function readSeed(file: string): Buffer {
  const [, line = 'missing'] = /^\s*(SU[A-Z2-7]{56})\s*$/m.exec(readUserFile(file).toString('utf8')) ?? []
  const seed = Buffer.from(line)
  try {
    nkeyAuthenticator(seed)()
  } catch (cause) {
    throw new KonorError('KONOR_JOURNAL_DENIED', `${file} does not contain the NKey seed of a user`, {
      cause,
    })
  }
  return seed
}

function readPassword(file: string): string {
  const password = readUserFile(file)
    .toString('utf8')
    .replace(/^\uFEFF|[\r\n]+$/g, '')
  if (password === '') throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} is empty`)
  return password
}

function readIdentity(certFile: string, keyFile: string): { cert: string; key: string } {
  const identity = { cert: readCertificate(certFile), key: readUserFile(keyFile).toString('utf8') }
  const message = `${keyFile} does not contain the unencrypted private key of ${certFile}`
  try {
    if (new X509Certificate(identity.cert).checkPrivateKey(createPrivateKey(identity.key))) return identity
  } catch (cause) {
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', message, { cause })
  }
  throw new KonorError('KONOR_CLI_FILE_UNREADABLE', message)
}

/** Reads and validates a credentials file. Throws `KONOR_JOURNAL_DENIED` or `KONOR_CLI_FILE_UNREADABLE`. */
function readCredentials(file: string): Buffer {
  const credentials = readUserFile(file)
  try {
    credsAuthenticator(credentials)()
  } catch (cause) {
    throw new KonorError('KONOR_JOURNAL_DENIED', `${file} does not contain NATS credentials`, {
      cause,
      help: '`--nats-creds` takes the JWT credentials of operator mode. For other users, use `--nats-nkey` or `--nats-password-file`.',
    })
  }
  return credentials
}

/** Reads and validates PEM certificates. Throws `KONOR_CLI_FILE_UNREADABLE`. */
function readCertificate(file: string): string {
  const pem = readUserFile(file).toString('utf8')
  try {
    void new X509Certificate(pem)
  } catch (cause) {
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} does not contain a PEM certificate`, { cause })
  }
  return pem
}

/**
 * Calls `read` now and throws on failure. The returned function rereads for each connection, because these files are
 * rotated. It falls back to the last good content if the file is half written.
 */
export function lastGood<Content>(read: () => Content): () => Content {
  let last = read()
  return () => {
    try {
      last = read()
      return last
    } catch {
      return last
    }
  }
}

function readUserFile(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}
