// A group for tests of the API and the CLI that need a job to succeed, to fail or to keep running.

import { joinNode, manifests, type TestCentral } from './central.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'

/** Returns the manifest of the group's ConfigSet. */
export const withLimit = (limit: number | 'bad' | 'held'): string =>
  manifests(`ConfigSet /teams/payments { entries: { limit: ${limit} } }`)

/** Declares the group `payments` with a limit of 1. Its policy outwaits any test. */
export async function declarePayments({ root }: TestCentral): Promise<void> {
  const group = manifests(
    'Policy patient { uses: strong, with: { prepareTimeout: 9m } }',
    'Group payments { sets: [/teams/payments], policy: patient }',
  )
  const { status, body } = await root('POST', 'apply', `${withLimit(1)}---\n${group}`, { prefer: 'wait=60' })
  if (status !== 200) throw new Error(`cannot declare the group: ${JSON.stringify(body)}`)
}

/**
 * Declares `payments` and joins the node `n1`. Its process accepts numbers and rejects the limit `bad`. It gives no
 * verdict on the limit `held` until the test calls `accept` or `reject`.
 */
export async function runPayments(t: TeardownContext, central: TestCentral) {
  await declarePayments(central)
  const { token } = (await central.root('POST', 'groups/payments/tokens', {})).body
  const client = await joinNode(t, central.root, 'payments', { name: 'n1', tokens: [token] })
  const rejection = { reject: 'not a number' }
  let decide: (verdict: typeof rejection | undefined) => void
  const held = new Promise<typeof rejection | undefined>(resolve => (decide = resolve))
  client.onPrepare(({ next: { values } }) => {
    if (values['limit'] === 'held') return held
    return values['limit'] === 'bad' ? rejection : undefined
  })
  return { accept: () => decide(undefined), reject: () => decide(rejection) }
}
