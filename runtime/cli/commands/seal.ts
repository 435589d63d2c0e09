import type { Command } from 'commander'
import type { SealKeyView, SealRenewalView, SealView } from '../../core/contract/access-views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { ExitWith } from '../run-program.ts'
import { finishWrite } from '../follow-job.ts'
import { renderTable } from '../output/print.ts'
import { openSession, type Session } from '../session.ts'
import { declareSealValue } from './seal-value.ts'
import { addExamples } from '../command-help.ts'

const ROUTE = '/api/v1/seal'

interface WaitOptions {
  readonly wait?: boolean
}

/** Declares `konor seal`, which manages the keys for sealed values. */
export function declareSeal(program: Command): void {
  const seal = program.command('seal').summary('encrypt values, and manage their encryption keys')
  seal.description('Encrypt values for manifests. Show, rotate and remove the keys that encrypt them.')
  declareSealValue(seal)

  const status = seal
    .command('status')
    .summary('list the encryption keys and how many values use each')
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      await printStatus(session)
    })
  addExamples(status, {
    examples: [['konor seal status', 'Find keys that are no longer in use']],
    next: 'konor seal renew --wait.',
  })

  const rotate = seal
    .command('rotate')
    .summary('create a new key and re-encrypt all sealed values')
    .description(
      'Create a new key and re-encrypt all sealed values. Each group rolls out the new ciphertext with its policy. Processes see no change.',
    )
    .option('--wait', 'wait for the jobs to finish')
    .action(async (options: WaitOptions, command: Command) => {
      const session = await openSession(command)
      const { id } = await session.client().write<SealKeyView>('POST', `${ROUTE}/keys`)
      session.io.note(`key ${id} now encrypts new values: back up the value keys file`)
      await renew(session, options)
    })
  addExamples(rotate, {
    examples: [['konor seal rotate --wait', 'Replace keys that may have leaked']],
    next: 'konor seal status, then konor seal forget KEY for the old key.',
  })

  const renewal = seal
    .command('renew')
    .summary('encrypt secrets that are in plain text or use an older key')
    .option('--wait', 'wait for the jobs to finish')
    .action(async (options: WaitOptions, command: Command) => renew(await openSession(command), options))
  addExamples(renewal, {
    examples: [['konor seal renew --wait', 'Encrypt existing values after a schema marks a key as sealed']],
    next: 'konor seal status.',
  })

  const forget = seal
    .command('forget')
    .summary('remove an unused encryption key')
    .description(
      'Remove an unused encryption key. Past versions that it encrypted can no longer be revealed, and groups cannot roll back to them.',
    )
    .argument('<key>', 'key ID, as listed by konor seal status')
    .action(async (key: string, _options: object, command: Command) => {
      const session = await openSession(command)
      await session.client().write('DELETE', `${ROUTE}/keys/${encodeURIComponent(key)}`)
      session.io.note(`key ${key} removed`)
    })
  addExamples(forget, {
    examples: [['konor seal forget 3f9c01aa', 'Remove the old key after a rotation']],
    next: 'konor seal status.',
  })
  addExamples(seal, {
    examples: [['konor seal status', 'List the encryption keys']],
    next: 'konor seal rotate.',
  })
}

async function renew(session: Session, options: WaitOptions): Promise<void> {
  const client = session.client()
  let isWhole = true
  for (let left = 1; left > 0;) {
    const renewed = await client.write<SealRenewalView>('POST', `${ROUTE}/renewal`)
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
function sinceOf({ createdAt }: SealKeyView): string {
  return Date.parse(createdAt) === 0 ? '' : createdAt
}

const columns: readonly Column<SealKeyView>[] = [
  { title: 'KEY', cell: ({ id }) => id },
  { title: 'CREATED', age: 'AGE', cell: sinceOf },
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
