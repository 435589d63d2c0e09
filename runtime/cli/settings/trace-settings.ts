import { type WebAddress, webAddressOf } from '../../monitoring/checks/web-address.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import type { OtlpSettings } from '../../lib/tracing/otlp-exporter.ts'
import { readText } from '../text-file.ts'
import { reloadedSecret } from './reloads.ts'
import type { Settings } from './resolve-settings.ts'
import { usageError } from '../arguments.ts'

type Variables = Readonly<Record<string, string | undefined>>
type Pairs = Readonly<Record<string, string>>

/**
 * Returns the span exporter's settings, or undefined if tracing is off. Platforms set the OpenTelemetry endpoint for
 * every process, so the standard variables apply only with `OTEL_TRACES_EXPORTER=otlp`. Their headers are sent only to
 * their own endpoint.
 */
export function traceSettings(
  settings: Pick<Settings, 'text'>,
  variables: Variables,
  reloads: Reloads,
): OtlpSettings | undefined {
  const own = settings.text('otlp-endpoint')
  const file = settings.text('otlp-headers-file')
  const isWanted =
    variables['OTEL_TRACES_EXPORTER']?.split(',').some(one => one.trim() === 'otlp') === true &&
    variables['OTEL_SDK_DISABLED']?.toLowerCase() !== 'true'
  if (own === undefined && !isWanted) {
    if (file !== undefined) throw usageError('--otlp-headers-file needs --otlp-endpoint')
    return undefined
  }
  const { endpoint, authorization, given } =
    own === undefined ? standardAddress(variables) : { ...addressOf('--otlp-endpoint', own), given: {} }
  const inFile =
    file === undefined
      ? () => ({})
      : reloadedSecret(reloads, 'the OTLP headers', () =>
          headersIn(file, pairsIn(file, readText(file, 'the OTLP headers').split('\n'))),
        )
  const attributes = variables['OTEL_RESOURCE_ATTRIBUTES']
  const name = variables['OTEL_SERVICE_NAME']
  return {
    endpoint,
    headers: () => ({ ...(authorization === undefined ? {} : { authorization }), ...given, ...inFile() }),
    resource: {
      'service.name': 'konor',
      ...variablePairs('OTEL_RESOURCE_ATTRIBUTES', attributes),
      ...(name ? { 'service.name': name } : {}),
    },
  }
}

function standardAddress(variables: Variables): WebAddress & { readonly given: Pairs } {
  /** The trace-specific variable overrides the general one. */
  const nameOf = (end: string): string =>
    variables[`OTEL_EXPORTER_OTLP_TRACES_${end}`]
      ? `OTEL_EXPORTER_OTLP_TRACES_${end}`
      : `OTEL_EXPORTER_OTLP_${end}`
  if (variables[nameOf('PROTOCOL')] === 'grpc')
    throw usageError(
      `${nameOf('PROTOCOL')} is grpc, but central supports only OTLP over HTTP: use --otlp-endpoint http://HOST:4318`,
    )
  const [name, headers] = [nameOf('ENDPOINT'), nameOf('HEADERS')]
  const text = variables[name]
  if (!text) throw usageError(`OTEL_TRACES_EXPORTER=otlp needs ${name} or --otlp-endpoint`)
  const address = addressOf(name, text, name.includes('_TRACES_'))
  return { ...address, given: headersIn(headers, variablePairs(headers, variables[headers])) }
}

/** Errors omit the text, because it may contain a password. */
function addressOf(source: string, text: string, isWhole = false): WebAddress {
  const address = webAddressOf(text)
  if (address === undefined)
    throw usageError(`${source}: expected http[s]://HOST:PORT, such as http://collector:4318`)
  const { endpoint } = address
  if (!isWhole) endpoint.pathname = endpoint.pathname.replace(/(\/v1\/traces)?\/?$/, '/v1/traces')
  return address
}

/** The standard variables separate entries with commas. Names and values are percent-encoded. */
function variablePairs(source: string, text = ''): Pairs {
  const pairs = Object.entries(pairsIn(source, text.split(',')))
  return Object.fromEntries(pairs.map(([name, value]) => [decoded(name), decoded(value)]))
}

function decoded(text: string): string {
  return text.replaceAll(/(%[0-9a-f]{2})+/gi, escapes =>
    Buffer.from(escapes.replaceAll('%', ''), 'hex').toString('utf8'),
  )
}

function headersIn(source: string, given: Pairs): Pairs {
  const pairs = Object.entries(given)
  if (pairs.some(([name]) => !/^[\w!#$%&'*+.^`|~-]+$/.test(name)))
    throw usageError(`${source}: expected NAME=VALUE, where NAME is the name of an HTTP header`)
  if (pairs.some(([, value]) => !/^[\x20-\x7e]*$/.test(value)))
    throw usageError(`${source}: a header value may contain only visible ASCII characters and spaces`)
  return Object.fromEntries(pairs.map(([name, value]) => [name.toLowerCase(), value]))
}

function pairsIn(source: string, entries: readonly string[]): Pairs {
  const pairs = entries.flatMap((entry, index) => {
    if (entry.trim() === '') return []
    const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(entry.trim()) ?? []
    if (name === undefined) throw usageError(`${source}: expected NAME=VALUE in entry ${index + 1}`)
    return [[name.trim(), value.trim()] as const]
  })
  return Object.fromEntries(pairs)
}
