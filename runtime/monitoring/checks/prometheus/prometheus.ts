import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { type WebAddress, webAddressOf } from '../web-address.ts'

/** The values of an instant query, one a series and at least one, or in words why there are none. */
export type PrometheusAnswer = { readonly values: readonly number[] } | { readonly failure: string }

/** Asks Prometheus for what a query gives now, until `closing` ends it. Never throws. */
export type AskPrometheus = (query: string, closing: AbortSignal) => Promise<PrometheusAnswer>

/** For a central that was not told where Prometheus is. */
export const noPrometheus: AskPrometheus = async () => ({
  failure: 'Prometheus is not configured: start central with --prometheus URL',
})

/**
 * The address of the instant query from what an operator wrote: `http://HOST:9090`, with a path where Prometheus is
 * served under one, and with `USER:PASSWORD@` where it asks for them. Throws `KONOR_CLI_USAGE`, without the text: it
 * may hold a password.
 */
export function prometheusAddressOf(text: string): WebAddress {
  const address = webAddressOf(text)
  if (address === undefined)
    throw new KonorError('KONOR_CLI_USAGE', '--prometheus: expected an address such as http://HOST:9090')
  const { endpoint } = address
  endpoint.pathname = `${endpoint.pathname.replace(/\/+$/, '')}/api/v1/query`
  return address
}
