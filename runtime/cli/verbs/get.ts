import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { offerWords, type ProgramParts, teach } from '../verb.ts'
import { openSession } from '../session.ts'
import type { Thing } from '../things/thing.ts'
import { takenBy, thingNamed } from '../things/things.ts'

type Flags = Readonly<Record<string, string | true>>

const NOTHING: Readonly<Record<string, string>> = {
  audit: 'nothing matches',
  catalog: 'nothing is offered to your teams yet',
  dependencies: 'no deployment that you may see refers to another',
  quota: 'no quota that you may see holds: a Namespace sets one with spec.quota',
}

export function declareGet(program: Command, parts: ProgramParts): void {
  const things = takenBy('get', parts.things)
  const names = things.map(({ plural }) => plural)
  const verb = program
    .command('get')
    .summary('list things, or show one')
    .description(`Lists ${names.slice(0, -1).join(', ')} or ${names.at(-1)}, or shows one by its name.`)
    .argument('<kind>', names.join(' | '))
    .argument(
      '[name]',
      'its name; of a configset or deployment its path, of dependencies and quotas the path that they are about, of an actor its address',
    )
    .option('--state <states>', 'of deployments: in any of these, as in failed,unknown')
    .option('--uses <offer>', 'of deployments: of this offer')
    .option('--below <path>', 'of deployments: at this path, or below it')
    .option('--search <words>', 'of deployments: with these words in path, offer, state, groups or labels')
    .option('--behind', 'of deployments: those whose offer has a newer version')
    .option('--shared', 'of deployments: those that others share with your teams')
    .option('--actor <who>', 'of the audit: what this one did, as in key/ana')
    .option('--resource <address>', 'of the audit: what happened to it, as in group/payments-prod')
    .option('--action <action>', 'of the audit: as in config.change')
    .option('--from <time>', 'of the audit: from then on, as in 2026-01-31T12:00:00Z')
    .option('--to <time>', 'of the audit: until then')
    .action(async (kindName: string, name: string | undefined, flags: Flags, command: Command) => {
      const session = await openSession(command)
      const thing = thingNamed(kindName, things)
      const filter = filterOf(flags, name === undefined ? thing : undefined, things)
      const client = session.client()
      const found =
        name === undefined
          ? await (session.format === 'yaml' && thing.whole !== undefined
              ? thing.whole(client)
              : thing.list(client, session.format === 'wide', filter))
          : await thing.one(client, name)
      await session.print(found)
      if (found.names.length > 0) return
      if (Object.keys(filter).length > 0) return session.io.note('nothing matches')
      session.io.note(NOTHING[thing.singular] ?? `there are no ${thing.plural} yet`)
    })
  offerWords(verb, names)
  teach(verb, {
    examples: [
      ['konor get groups', 'all groups with their state'],
      ['konor get nodes -o wide', 'with versions, platforms and health'],
      ['konor get group payments-prod -o json', 'one, as data'],
      ['konor get catalog', 'what your teams may order'],
      ['konor get deployments --below /shop --state failed,unknown', 'what needs a person there'],
      ['konor get dependencies /platform/network', 'what it needs, and what a change would touch'],
      ['konor get dependencies -o svg > graph.svg', 'all that refer to each other, as a picture'],
      ['konor get jobs -o name', 'names for a script'],
      ['konor get audit --actor key/ana --from 2026-01-31T00:00:00Z', 'what she did since then'],
    ],
    next: 'konor describe KIND NAME.',
  })
}

/** The flags as a query; each has to be one of the list that is asked for. */
function filterOf(flags: Flags, listed: Thing | undefined, things: readonly Thing[]): Record<string, string> {
  const stray = Object.keys(flags).find(flag => listed?.filters?.includes(flag) !== true)
  if (stray === undefined)
    return Object.fromEntries(Object.entries(flags).map(([flag, value]) => [flag, String(value)]))
  const { plural } = things.find(({ filters }) => filters?.includes(stray)) ?? {}
  throw new KonorError(
    'KONOR_CLI_USAGE',
    `--${stray}: only the list of konor get ${plural} is filtered by it`,
  )
}
