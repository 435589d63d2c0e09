import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { credsAuthenticator } from '@nats-io/transport-node'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../../actors/domain/errors/unreadable-file.ts'

/** Reads and validates a credentials file. Throws `KONOR_JOURNAL_DENIED` or `KONOR_CLI_FILE_UNREADABLE`. */
export function readCredentials(file: string): Buffer {
  const credentials = readUserFile(file)
  try {
    credsAuthenticator(credentials)()
  } catch (cause) {
    throw new KonorError('KONOR_JOURNAL_DENIED', `${file} does not contain NATS credentials`, { cause })
  }
  return credentials
}

/** Reads and validates the CA certificates for the servers. Throws `KONOR_CLI_FILE_UNREADABLE`. */
export function readCaCertificate(file: string): string {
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
