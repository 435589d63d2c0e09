import { isIP } from 'node:net'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** The argument of `--port`. */
export interface PortSpec {
  /** Undefined for all addresses. */
  readonly host: string | undefined
  readonly port: number
  /** Undefined if `konor run` picks it, and passes it in `PORT`. */
  readonly programPort: number | undefined
}

const PORT_MAX = 65_535
const SPEC = /^(?:(localhost|\d+\.[\d.]+|\[[^\]]+\]):)?(\d{1,5})(?::(\d{1,5}))?$/

/** Parses `[HOST:]PORT[:PROGRAM_PORT]`. Throws `KONOR_RUN_USAGE`. */
export function parsePortSpec(text: string): PortSpec {
  const refuse = (why: string): KonorError => new KonorError('KONOR_RUN_USAGE', `--port ${text}: ${why}`)
  const [, name, ...numbers] = SPEC.exec(text) ?? []
  const host = name === 'localhost' ? '127.0.0.1' : name?.replace(/^\[(.*)\]$/, '$1')
  const [port, programPort] = numbers.map(number => (number === undefined ? undefined : Number(number)))
  if (port === undefined || (host !== undefined && isIP(host) === 0))
    throw refuse('expected [HOST:]PORT[:PROGRAM_PORT], such as 8080, 8080:3000 or 127.0.0.1:8080')
  if ([port, programPort ?? 1].some(number => number < 1 || number > PORT_MAX))
    throw refuse(`a port is a number from 1 to ${PORT_MAX}`)
  if (port === programPort)
    throw refuse(`konor run listens on ${port} itself, so move the program to another port`)
  return { host, port, programPort }
}

export function portSpecText({ host, port, programPort }: PortSpec): string {
  return [host?.includes(':') ? `[${host}]` : host, port, programPort].filter(Boolean).join(':')
}
