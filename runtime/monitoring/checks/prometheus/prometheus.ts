import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { type WebAddress, webAddressOf } from '../web-address.ts'

export interface Series {
  readonly labels: Readonly<Record<string, string>>
  /** May be NaN. */
  readonly value: number
}

/** The result of an instant query: at least one series, or a failure message. `warning` means that some are missing. */
export type PrometheusResult =
  | { readonly series: readonly Series[]; readonly warning?: string }
  | { readonly failure: string }

/** Runs an instant query. `closing` aborts it. Never throws. */
export type QueryPrometheus = (query: string, closing: AbortSignal) => Promise<PrometheusResult>

/** Used when central has no Prometheus configured. */
export const noPrometheus: QueryPrometheus = async () => ({
  failure: 'Prometheus is not configured: start central with --prometheus URL',
})

/**
 * Builds the instant query URL from the operator's `http://HOST:9090`, which may have a path prefix and
 * `USER:PASSWORD@`. Throws `KONOR_CLI_USAGE` without quoting the text, which may contain a password.
 */
export function prometheusAddressOf(text: string): WebAddress {
  const address = webAddressOf(text)
  if (address === undefined)
    throw new KonorError('KONOR_CLI_USAGE', '--prometheus: expected an address such as http://HOST:9090')
  const { endpoint } = address
  endpoint.pathname = `${endpoint.pathname.replace(/\/+$/, '')}/api/v1/query`
  return address
}
