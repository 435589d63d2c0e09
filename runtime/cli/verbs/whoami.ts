import type { Command } from 'commander'
import type { WhoView } from '../../control/request-views.ts'
import { renderTable } from '../output/print.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

export function declareWhoAmI(program: Command): void {
  const verb = program
    .command('whoami')
    .summary('who central takes you for, and what you may do')
    .description('Names the key or person that speaks, their teams, and their role at each path.')
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      const data = await session.client().get<WhoView>('/api/v1/whoami')
      const { kind, name, teams, roles, warning } = data
      const who = `${kind}/${name}${teams.length === 0 ? '' : `, of ${teams.join(', ')}`}\n`
      await session.print({
        data,
        names: [`${kind}/${name}`],
        text: isWide => `${who}${renderTable(roles, ROLE_COLUMNS, isWide)}${openText(data)}`,
      })
      if (warning !== undefined) session.io.note(warning)
    })
  teach(verb, {
    examples: [
      ['konor whoami', 'with the key or the sign-in that you use now'],
      ['KONOR_API_KEY=$TOKEN konor whoami', 'with a token of the identity provider'],
    ],
    next: 'konor get namespaces, for what is asked of whom.',
  })
}

/** A list of roles alone would look as if all other paths were closed. */
function openText({ elsewhere, strictAccess }: WhoView): string {
  if (strictAccess === true) return 'strict access is on: paths in no Namespace are for operators only\n'
  const may = elsewhere === 'viewer' ? 'read them' : 'read and change them'
  return `paths in no Namespace are open to every key: you may ${may}\n`
}

const ROLE_COLUMNS = [
  { title: 'PATH', cell: ({ path }: WhoView['roles'][number]) => path },
  { title: 'ROLE', cell: ({ role }: WhoView['roles'][number]) => role },
]
