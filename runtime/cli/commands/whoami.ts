import type { WhoView } from '../../core/contract/request-views.ts'
import { renderTable } from '../output/print.ts'
import type { CliCommand } from '../cli-command.ts'

export function declareWhoAmI(program: CliCommand): void {
  program
    .command('whoami')
    .summary('show your identity, teams and roles')
    .description(
      'Show the API key or user that you are authenticated as, with your teams and your role at each path.',
    )
    .example('konor whoami', 'Check the current API key or sign-in')
    .example('KONOR_API_KEY=$TOKEN konor whoami', 'Check a token from the identity provider')
    .next('konor get namespaces lists owners and required approvals.')
    .run(async session => {
      const data = await session.client().get<WhoView>('/api/v1/whoami')
      const { kind, name, teams, roles, warning } = data
      const who = `${kind}/${name}${teams.length === 0 ? '' : ` (teams: ${teams.join(', ')})`}\n`
      await session.print({
        data,
        names: [`${kind}/${name}`],
        text: isWide => `${who}${renderTable(roles, ROLE_COLUMNS, isWide)}${defaultAccessText(data)}`,
      })
      if (warning !== undefined) session.io.note(warning)
    })
}

/** Without this line, the role list would suggest that all other paths are denied. */
function defaultAccessText({ elsewhere, strictAccess }: WhoView): string {
  if (strictAccess === true)
    return 'strict access is on: only operators can access paths outside a Namespace\n'
  const may = elsewhere === 'viewer' ? 'read them' : 'read and change them'
  return `you are exempt from strict access, so paths outside a Namespace are open: you may ${may}\n`
}

const ROLE_COLUMNS = [
  { title: 'PATH', cell: ({ path }: WhoView['roles'][number]) => path },
  { title: 'ROLE', cell: ({ role }: WhoView['roles'][number]) => role },
]
