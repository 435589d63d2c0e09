import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { credsAuthenticator } from '@nats-io/transport-node'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { unreadableFile } from '../../../actors/vocabulary/errors/unreadable-file.ts'

/** The credentials in a file, checked. Throws `KONOR_JOURNAL_DENIED`, `KONOR_CLI_FILE_UNREADABLE`. */
export function readCredentials(file: string): Buffer {
  const credentials = readGiven(file)
  try {
    credsAuthenticator(credentials)()
  } catch (cause) {
    throw new KonorError('KONOR_JOURNAL_DENIED', `${file} does not contain NATS credentials`, { cause })
  }
  return credentials
}

/** The certificates that those of the servers must be signed by, checked. Throws `KONOR_CLI_FILE_UNREADABLE`. */
export function readAuthority(file: string): string {
  const pem = readGiven(file).toString('utf8')
  try {
    void new X509Certificate(pem)
  } catch (cause) {
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} does not contain a PEM certificate`, { cause })
  }
  return pem
}

/**
 * Reads now, and throws; then anew for each connection, since such files are renewed. One that is half written then
 * leaves the last good content.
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

function readGiven(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}
