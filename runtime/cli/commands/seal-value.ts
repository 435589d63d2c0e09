import type { Command } from 'commander'
import { SEALED_KEY, type SealedValue } from '../../lib/sealing/sealed-value.ts'
import { jsonBody } from '../client/client.ts'
import { addExamples } from '../command-help.ts'
import { openSession } from '../session.ts'
import { typedEntries } from '../typed-entries.ts'

/** Declares `konor seal value`, which encrypts values for a manifest. */
export function declareSealValue(seal: Command): void {
  const subcommand = seal
    .command('value')
    .summary('encrypt values for a manifest, without setting them')
    .description(
      'Print sealed values to paste under spec.entries. Each decrypts only in this cluster, for this key of this ConfigSet. Central stores nothing.',
    )
    .argument('<path>', 'ConfigSet path')
    .argument('<entries...>', 'KEY=@FILE or KEY=VALUE, with the same value types as in konor config set')
    .option('--string', 'treat every value as a literal string')
    .action(
      async (path: string, given: readonly string[], options: { string?: boolean }, command: Command) => {
        const session = await openSession(command)
        const body = jsonBody({ path, entries: typedEntries(given, options.string === true) })
        const { entries } = await session
          .client()
          .write<{ entries: Record<string, SealedValue> }>('POST', '/api/v1/seal/values', { body })
        const lines = Object.entries(entries).map(
          ([key, value]) => `${yamlKey(key)}: { ${SEALED_KEY}: "${value[SEALED_KEY]}" }\n`,
        )
        const names = Object.keys(entries).map(key => `${path}/${key}`)
        await session.print({ data: entries, names, text: () => lines.join('') })
      },
    )
  addExamples(subcommand, {
    examples: [
      ['konor seal value /teams/shop db-password=@password.txt', 'Seal a password for a manifest in Git'],
    ],
    next: 'paste the line under spec.entries, then konor apply -f FILE.',
  })
}

function yamlKey(key: string): string {
  return /^(?!(true|false|null)$)[a-z_][\w.-]*$/i.test(key) ? key : JSON.stringify(key)
}
