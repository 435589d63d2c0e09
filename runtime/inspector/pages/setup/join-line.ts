import { isName } from '../../../../actors/vocabulary/names.ts'
import { quoted } from '../config/change-commands.ts'

export interface Machine {
  /** Empty for the name of its host. */
  readonly name: string
  /** Each as `zone=eu-1`. */
  readonly labels: readonly string[]
}

/** Starts an agent that joins. The token goes by the environment: every user of a machine can read a flag. */
export function joinLine(token: string, { name, labels }: Machine): string {
  const named = name === '' ? [] : ['--name', quoted(name)]
  const labelled = labels.flatMap(label => ['--label', quoted(label)])
  return [`KONOR_TOKEN=${token}`, 'konor agent', ...named, ...labelled].join(' ')
}

/** What a token is asked for that binds the labels of a machine. */
export function boundBy({ labels }: Machine, namespace: string) {
  const pairs = labels.map(label => [label.slice(0, label.indexOf('=')), label.slice(label.indexOf('=') + 1)])
  return {
    labels: Object.fromEntries(pairs) as Record<string, string>,
    ...(namespace !== '' && { namespace }),
  }
}

/** Why the line would fail on the machine, where nobody wants to find that out. */
export function wrongIn({ name, labels }: Machine, uses: number): string | undefined {
  if (!Number.isSafeInteger(uses) || uses < 1) return 'the number of uses must be a positive integer'
  if (name !== '' && uses > 1) return 'nodes cannot share a name, so leave the name empty'
  if (name !== '' && !isName(name))
    return 'a name may contain only lowercase letters and digits, separated by “-”, “.” or “_”'
  const wrong = labels.find(label => !label.includes('=') || !isName(label.slice(0, label.indexOf('='))))
  return wrong === undefined ? undefined : `${wrong} is not a valid label. Use the form zone=eu-1`
}

/** Whether only central's own machine reaches all addresses of a token. */
export function isLoopback(addresses: string): boolean {
  return addresses.split(',').every(one => /^(?:127\.|localhost:|\[::1\]:)/.test(one))
}
