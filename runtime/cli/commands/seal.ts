import type { SealKeyView, SealRenewalView, SealView } from '../../core/contract/access-views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { ExitWith } from '../run-program.ts'
import { finishWrite } from '../follow-job.ts'
import { renderTable } from '../output/print.ts'
import type { Session } from '../session.ts'
import type { CliCommand } from '../cli-command.ts'
import { SEALED_KEY, type SealedValue } from '../../lib/sealing/sealed-value.ts'
import { typedEntries } from '../typed-entries.ts'

const ROUTE = '/api/v1/seal'

interface WaitOptions {
  readonly wait?: boolean
}

/** Declares `konor seal`, which manages the keys for sealed values. */
export function declareSeal(program: CliCommand): void {
  const seal = program
    .command('seal')
    .summary('encrypt values, and manage their encryption keys')
    .description('Encrypt values for manifests. Show, rotate and remove the keys that encrypt them.')
    .example('konor seal status', 'List the encryption keys')
    .next('konor seal rotate.')
  declareSealValue(seal)

  seal
    .command('status')
    .summary('list the encryption keys and how many values use each')
    .example('konor seal status', 'Find keys that are no longer in use')
    .next('konor seal renew --wait.')
    .run(async session => {
      await printStatus(session)
    })

  seal
    .command('rotate')
    .summary('create a new key and re-encrypt all sealed values')
    .description(
      'Create a new key and re-encrypt all sealed values. Each group rolls out the new ciphertext with its policy. Processes see no change.',
    )
    .option('--wait', 'wait for the jobs to finish')
    .example('konor seal rotate --wait', 'Replace keys that may have leaked')
    .next('konor seal status, then konor seal forget KEY for the old key.')
    .run(async (session, options: WaitOptions) => {
      const { id } = await session.client().post<SealKeyView>(`${ROUTE}/keys`)
      session.io.note(`key ${id} now encrypts new values: back up the value keys file now, with konor backup`)
      await renew(session, options)
    })

  seal
    .command('renew')
    .summary('encrypt secrets that are in plain text or use an older key')
    .option('--wait', 'wait for the jobs to finish')
    .example('konor seal renew --wait', 'Encrypt existing values after a schema marks a key as sealed')
    .next('konor seal status.')
    .run((session, options: WaitOptions) => renew(session, options))

  seal
    .command('forget')
    .summary('remove an unused encryption key')
    .description(
      'Remove an unused encryption key. Past versions that it encrypted can no longer be revealed, and groups cannot roll back to them.',
    )
    .argument('<key>', 'key ID, as listed by konor seal status')
    .example('konor seal forget 3f9c01aa', 'Remove the old key after a rotation')
    .next('konor seal status.')
    .run(async (session, key: string) => {
      await session.client().write('DELETE', `${ROUTE}/keys/${encodeURIComponent(key)}`)
      session.io.note(`key ${key} removed`)
    })
}

async function renew(session: Session, options: WaitOptions): Promise<void> {
  const client = session.client()
  let isWhole = true
  for (let left = 1; left > 0;) {
    const renewed = await client.post<SealRenewalView>(`${ROUTE}/renewal`)
    for (const { path, reason } of renewed.skipped) session.io.note(`skipped ${path}: ${reason}`)
    isWhole &&= renewed.skipped.length === 0
    if (renewed.job !== null) await finishWrite(session, client, renewed.job, options)
    else if (isWhole) printRenewalResult(session, renewed)
    left = renewed.job === null ? 0 : renewed.left
  }
  if (!isWhole) throw new ExitWith(8)
}

function printRenewalResult({ io }: Session, { requests = [] }: SealRenewalView): void {
  for (const request of requests)
    io.note(`request ${request} uses an older key until it is published or withdrawn`)
  io.note(`all ${requests.length === 0 ? '' : 'other '}sealed values use the newest key`)
}

/** A key derived from the cluster key has no creation time. */
function createdAtText({ createdAt }: SealKeyView): string {
  return Date.parse(createdAt) === 0 ? '' : createdAt
}

const columns: readonly Column<SealKeyView>[] = [
  { title: 'KEY', cell: ({ id }) => id },
  { title: 'CREATED', age: 'AGE', cell: createdAtText },
  { title: 'STATUS', cell: ({ isNewest }) => (isNewest ? 'active' : 'decrypt-only') },
  { title: 'VALUES', cell: ({ values }) => values },
]

async function printStatus(session: Session): Promise<void> {
  const view = await session.client().get<SealView>(ROUTE)
  const { keys, lost, behind } = view
  if (lost > 0)
    session.io.note(
      `${lost} sealed values cannot be decrypted with these keys: restore the missing lines of the value keys file from your backup`,
    )
  if (behind > 0)
    session.io.note(
      `${behind} resources have secrets in plain text or under an older key; run: konor seal renew`,
    )
  await session.print({
    data: view,
    names: keys.map(({ id }) => `seal-key/${id}`),
    text: isWide => renderTable(keys, columns, isWide),
  })
}

/** Declares `konor seal value`, which encrypts values for a manifest. */
function declareSealValue(seal: CliCommand): void {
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
