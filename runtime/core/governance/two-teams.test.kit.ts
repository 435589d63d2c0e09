import type { ExecutionContext } from 'ava'
import type { CentralOptions } from '../../server/central/start-central.ts'
import {
  type TestResponse,
  type ApiCall,
  manifests,
  startTestCentral,
} from '../../../simulations/kit/central.test.kit.ts'

/** An API key with the calls that access control tests use most. */
export interface Member {
  readonly ask: ApiCall
  apply(...lines: readonly string[]): Promise<TestResponse>
  /** Creates and submits a change request. */
  propose(...lines: readonly string[]): Promise<TestResponse>
}

function member(ask: ApiCall): Member {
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

/** Returns an Offer that runs shell scripts. `engine` and `more` are YAML fields. */
export function scriptOffer(name: string, engine: string, more = ''): string {
  const files = ['plan', 'apply', 'destroy', 'outputs'].map(one => `m/${one}: "#!/bin/sh"`).join(', ')
  return `Offer ${name} { files: { ${files} }, engines: [{ script: m, ${engine} }], ${more} }`
}

/** Starts a central where `/shop` requires no approvals and `/bank` requires one. Also declares `lines`. */
export async function twoTeams(
  t: ExecutionContext,
  lines: readonly string[],
  more: Partial<CentralOptions> = {},
) {
  const central = await startTestCentral(t, more)
  const key = async (name: string, ...teams: readonly string[]) =>
    member(await central.person(name, ...teams))
  const team = async (name: string) => ({
    editor: await key(`${name}-editor`, `${name}-editor`),
    publisher: await key(`${name}-publisher`, `${name}-publisher`),
    admin: await key(`${name}-admin`, `${name}-admin`),
  })
  const [root, shop, bank] = [member(central.root), await team('shop'), await team('bank')]
  const declared = await root.apply(
    `Namespace /shop { approvals: 0, ${rolesOf('shop')} }`,
    `Namespace /bank { approvals: 1, ${rolesOf('bank')} }`,
    ...lines,
  )
  t.is(declared.body.state, 'succeeded', JSON.stringify(declared.body))
  return { ...central, root, shop, bank, nobody: await key('nobody'), key }
}

/** Returns the error code, or `ok`. */
export function outcome({ status, body }: TestResponse): string {
  return status < 300 ? 'ok' : String(body.code)
}

export const DENIED = 'KONOR_ENGINE_DENIED'
export const NEEDS_REQUEST = 'KONOR_REQUEST_NEEDED'
