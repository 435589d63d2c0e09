import { isName } from '../../../../actors/vocabulary/names.ts'
import { quoted } from '../config/change-commands.ts'

export interface Machine {
  /** Empty to use the host name. */
  readonly name: string
  /** Each in the form `zone=eu-1`. */
  readonly labels: readonly string[]
}

/**
 * Returns the command that starts an agent and joins. The token is in the environment, because every user of a machine
 * can read flags.
 */
export function joinCommand(token: string, { name, labels }: Machine): string {
  const named = name === '' ? [] : ['--name', quoted(name)]
  const labelled = labels.flatMap(label => ['--label', quoted(label)])
  return [`KONOR_TOKEN=${token}`, 'konor agent', ...named, ...labelled].join(' ')
}

/** Returns the request fields for a token that binds a node's labels. */
export function labelBindingOf({ labels }: Machine, namespace: string) {
  const pairs = labels.map(label => [label.slice(0, label.indexOf('=')), label.slice(label.indexOf('=') + 1)])
  return {
    labels: Object.fromEntries(pairs) as Record<string, string>,
    ...(namespace !== '' && { namespace }),
  }
}

/** Returns why the command would fail, so that the user finds out before running it on the node. */
export function joinProblem({ name, labels }: Machine, uses: number): string | undefined {
  if (!Number.isSafeInteger(uses) || uses < 1) return 'the number of uses must be a positive integer'
  if (name !== '' && uses > 1) return 'nodes cannot share a name, so leave the name empty'
  if (name !== '' && !isName(name))
    return 'a name may contain only lowercase letters and digits, separated by “-”, “.” or “_”'
  const wrong = labels.find(label => !label.includes('=') || !isName(label.slice(0, label.indexOf('='))))
  return wrong === undefined ? undefined : `${wrong} is not a valid label. Use the form zone=eu-1`
}

/** Whether all of a token's addresses are reachable only from central's own machine. */
export function isLoopback(addresses: string): boolean {
  return addresses.split(',').every(one => /^(?:127\.|localhost:|\[::1\]:)/.test(one))
}
