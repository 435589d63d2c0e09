import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { offerWords, type ProgramParts, teach } from '../verb.ts'
import { openSession } from '../session.ts'
import { takenBy, thingNamed } from '../things/things.ts'

type Filter = Readonly<Partial<Record<'actor' | 'resource' | 'action' | 'from' | 'to', string>>>

const NOTHING: Readonly<Record<string, string>> = {
  audit: 'nothing matches',
  catalog: 'nothing is offered to your teams yet',
}

export function declareGet(program: Command, parts: ProgramParts): void {
  const things = takenBy('get', parts.things)
  const names = things.map(({ plural }) => plural)
  const verb = program
    .command('get')
    .summary('list things, or show one')
    .description(`Lists ${names.slice(0, -1).join(', ')} or ${names.at(-1)}, or shows one by its name.`)
    .argument('<kind>', names.join(' | '))
    .argument('[name]', 'its name; of a configset or deployment its path, of an actor its address')
    .option('--actor <who>', 'of the audit: what this one did, as in key/ana')
    .option('--resource <address>', 'of the audit: what happened to it, as in group/payments-prod')
    .option('--action <action>', 'of the audit: as in config.change')
    .option('--from <time>', 'of the audit: from then on, as in 2026-01-31T12:00:00Z')
    .option('--to <time>', 'of the audit: until then')
    .action(async (kindName: string, name: string | undefined, filter: Filter, command: Command) => {
      const session = await openSession(command)
      const thing = thingNamed(kindName, things)
      const given = Object.keys(filter)
      if (given.length > 0 && (thing.singular !== 'audit' || name !== undefined))
        throw new KonorError('KONOR_CLI_USAGE', `--${given[0]}: only the audit is filtered: konor get audit`)
      const client = session.client()
      const found =
        name === undefined
          ? await (session.format === 'yaml' && thing.whole !== undefined
              ? thing.whole(client)
              : thing.list(client, session.format === 'wide', filter))
          : await thing.one(client, name)
      await session.print(found)
      if (found.names.length > 0) return
      session.io.note(NOTHING[thing.singular] ?? `there are no ${thing.plural} yet`)
    })
  offerWords(verb, names)
  teach(verb, {
    examples: [
      ['konor get groups', 'all groups with their state'],
      ['konor get nodes -o wide', 'with versions, platforms and health'],
      ['konor get group payments-prod -o json', 'one, as data'],
      ['konor get catalog', 'what your teams may order'],
      ['konor get jobs -o name', 'names for a script'],
      ['konor get audit --actor key/ana --from 2026-01-31T00:00:00Z', 'what she did since then'],
    ],
    next: 'konor describe KIND NAME.',
  })
}
