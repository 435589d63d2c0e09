import type { Command } from 'commander'
import type { SealKeyView, SealRenewalView, SealView } from '../../control/access-views.ts'
import type { Column } from '../../kinds/column.ts'
import { ExitWith } from '../run-program.ts'
import { finishWrite } from '../follow-job.ts'
import { renderTable } from '../output/print.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../verb.ts'

const ROUTE = '/api/v1/seal'

interface WaitOptions {
  readonly wait?: boolean
}

/** `konor seal`: the keys of sealed values. */
export function declareSeal(program: Command): void {
  const seal = program.command('seal').summary('the keys that seal values')
  seal.description('Shows and changes the keys of sealed values.')

  const status = seal
    .command('status')
    .summary('the keys, and what they sealed')
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      await printStatus(session)
    })
  teach(status, { examples: [['konor seal status', 'which key may go']], next: 'konor seal renew --wait.' })

  const rotate = seal
    .command('rotate')
    .summary('make a new key, and seal everything anew with it')
    .description(
      'Values stay as they are, and processes notice nothing; groups roll out the new text by their policies.',
    )
    .option('--wait', 'follow the jobs to their end')
    .action(async (options: WaitOptions, command: Command) => {
      const session = await openSession(command)
      const { id } = await session.client().write<SealKeyView>('POST', `${ROUTE}/keys`)
      session.io.note(`key ${id} seals from now on: copy the file of keys to where you keep it`)
      await renew(session, options)
    })
  teach(rotate, {
    examples: [['konor seal rotate --wait', 'after somebody may have seen the keys']],
    next: 'konor seal status, then konor seal forget KEY for the old one.',
  })

  const renewal = seal
    .command('renew')
    .summary('seal with the newest key what is in plain or under an older one')
    .option('--wait', 'follow the jobs to their end')
    .action(async (options: WaitOptions, command: Command) => renew(await openSession(command), options))
  teach(renewal, {
    examples: [['konor seal renew --wait', 'after a schema began to seal a key']],
    next: 'konor seal status.',
  })

  const forget = seal
    .command('forget')
    .summary('take a key away that nothing in use needs')
    .description('What it sealed in the history cannot be revealed any more, and no group can go back to it.')
    .argument('<key>', 'as konor seal status names it')
    .action(async (key: string, _options: object, command: Command) => {
      const session = await openSession(command)
      await session.client().write('DELETE', `${ROUTE}/keys/${encodeURIComponent(key)}`)
      session.io.note(`key ${key} is gone`)
    })
  teach(forget, { examples: [['konor seal forget 3f9c01aa', '']], next: 'konor seal status.' })
  teach(seal, {
    examples: [['konor seal status', 'the keys, and what they sealed']],
    next: 'konor seal rotate.',
  })
}

async function renew(session: Session, options: WaitOptions): Promise<void> {
  const client = session.client()
  let isWhole = true
  for (let left = 1; left > 0;) {
    const renewed = await client.write<SealRenewalView>('POST', `${ROUTE}/renewal`)
    for (const { path, reason } of renewed.skipped) session.io.note(`${path} stays as it is: ${reason}`)
    isWhole &&= renewed.skipped.length === 0
    if (renewed.job !== null) await finishWrite(session, client, renewed.job, options)
    else if (isWhole) tellSealed(session, renewed)
    left = renewed.job === null ? 0 : renewed.left
  }
  if (!isWhole) throw new ExitWith(8)
}

function tellSealed({ io }: Session, { requests = [] }: SealRenewalView): void {
  for (const request of requests)
    io.note(`request ${request} holds values under an older key until it is published or withdrawn`)
  io.note(`everything ${requests.length === 0 ? '' : 'else '}is sealed with the newest key`)
}

/** A key that follows from the cluster's has no time of its own. */
function sinceOf({ createdAt }: SealKeyView): string {
  return Date.parse(createdAt) === 0 ? 'the beginning' : createdAt
}

const columns: readonly Column<SealKeyView>[] = [
  { title: 'KEY', cell: ({ id }) => id },
  { title: 'SINCE', cell: sinceOf },
  { title: 'SEALS', cell: ({ isNewest }) => (isNewest ? 'new values' : 'nothing new') },
  { title: 'VALUES', cell: ({ values }) => values },
]

async function printStatus(session: Session): Promise<void> {
  const view = await session.client().get<SealView>(ROUTE)
  const { keys, lost, behind } = view
  if (lost > 0)
    session.io.note(
      `${lost} sealed values open with no key here: put the lines of your copy of the keys back`,
    )
  if (behind > 0)
    session.io.note(`${behind} documents hold secrets in plain or under an older key: konor seal renew`)
  await session.print({
    data: view,
    names: keys.map(({ id }) => `seal-key/${id}`),
    text: isWide => renderTable(keys, columns, isWide),
  })
}
