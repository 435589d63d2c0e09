import { SEALED_KEY, type SealedValue } from '../../lib/sealing/sealed-value.ts'
import { typedEntries } from '../typed-entries.ts'
import type { CliCommand } from '../cli-command.ts'

/** Declares `konor seal value`, which encrypts values for a manifest. */
export function declareSealValue(seal: CliCommand): void {
  seal
    .command('value')
    .summary('encrypt values for a manifest, without setting them')
    .description(
      'Print sealed values to paste under spec.entries. Each decrypts only in this cluster, for this key of this ConfigSet. Central stores nothing.',
    )
    .argument('<path>', 'ConfigSet path')
    .argument('<entries...>', 'KEY=@FILE or KEY=VALUE, with the same value types as in konor config set')
    .option('--string', 'treat every value as a literal string')
    .example(
      'konor seal value /teams/shop db-password=@password.txt',
      'Seal a password for a manifest in Git',
    )
    .next('paste the line under spec.entries, then konor apply -f FILE.')
    .run(async (session, path: string, given: readonly string[], options: { string?: boolean }) => {
      const body = { path, entries: typedEntries(given, options.string === true) }
      const { entries } = await session
        .client()
        .post<{ entries: Record<string, SealedValue> }>('/api/v1/seal/values', body)
      const lines = Object.entries(entries).map(
        ([key, value]) => `${yamlKey(key)}: { ${SEALED_KEY}: "${value[SEALED_KEY]}" }\n`,
      )
      const names = Object.keys(entries).map(key => `${path}/${key}`)
      await session.print({ data: entries, names, text: () => lines.join('') })
    })
}

function yamlKey(key: string): string {
  return /^(?!(true|false|null)$)[a-z_][\w.-]*$/i.test(key) ? key : JSON.stringify(key)
}
