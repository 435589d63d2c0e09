import type { ExecutionContext } from 'ava'
import type { CentralOptions } from '../../server/central/start-central.ts'
import { type Answer, type Ask, governed, manifests } from './central.test.kit.ts'

/** A key, with the calls that tests of access make most. */
export interface Member {
  readonly ask: Ask
  apply(...lines: readonly string[]): Promise<Answer>
  /** Creates and submits a request. */
  propose(...lines: readonly string[]): Promise<Answer>
}

function member(ask: Ask): Member {
  return {
    ask,
    apply: (...lines) => ask('POST', 'apply', manifests(...lines), { prefer: 'wait=30' }),
    propose: (...lines) => ask('POST', 'requests', { submit: true, documents: manifests(...lines) }),
  }
}

/** The roles of a Namespace whose teams are named after it. */
export function rolesOf(team: string): string {
  return `roles: { editor: [${team}-editor], publisher: [${team}-publisher], admin: [${team}-admin] }`
}

/** An Offer of shell scripts. `engine` and `more` are fields in YAML. */
export function scriptOffer(name: string, engine: string, more = ''): string {
  const files = ['plan', 'apply', 'destroy', 'outputs'].map(one => `m/${one}: "#!/bin/sh"`).join(', ')
  return `Offer ${name} { files: { ${files} }, engines: [{ script: m, ${engine} }], ${more} }`
}

/** `/shop` asks for no approvals, and `/bank` for one. `lines` are declared with them. */
export async function twoTeams(
  t: ExecutionContext,
  lines: readonly string[],
  more: Partial<CentralOptions> = {},
) {
  const central = await governed(t, more)
  const key = async (name: string, ...teams: readonly string[]) =>
    member(await central.person(name, ...teams))
  const team = async (name: string) => ({
    editor: await key(`${name}-editor`, `${name}-editor`),
    publisher: await key(`${name}-publisher`, `${name}-publisher`),
    admin: await key(`${name}-admin`, `${name}-admin`),
  })
  const [root, shop, bank] = [member(central.first), await team('shop'), await team('bank')]
  const declared = await root.apply(
    `Namespace /shop { approvals: 0, ${rolesOf('shop')} }`,
    `Namespace /bank { approvals: 1, ${rolesOf('bank')} }`,
    ...lines,
  )
  t.is(declared.body.state, 'succeeded', JSON.stringify(declared.body))
  return { ...central, root, shop, bank, nobody: await key('nobody'), key }
}

/** The code of a refusal, or `ok`. */
export function outcome({ status, body }: Answer): string {
  return status < 300 ? 'ok' : String(body.code)
}

export const DENIED = 'KONOR_ENGINE_DENIED'
export const NEEDS_REQUEST = 'KONOR_REQUEST_NEEDED'
