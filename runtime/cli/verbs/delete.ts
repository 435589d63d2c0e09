import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { JobView } from '../../control/views.ts'
import { offerWords, type ProgramParts, teach } from '../verb.ts'
import { tellWarnings } from '../cli-io.ts'
import { finishWrite } from '../follow-job.ts'
import { openSession } from '../session.ts'
import { takenBy, thingNamed } from '../things/things.ts'

interface DeleteOptions {
  readonly wait?: boolean
  readonly force?: boolean
  readonly forget?: boolean
}

const FORCED = new Set(['configset', 'group', 'namespace'])

export function declareDelete(program: Command, parts: ProgramParts): void {
  const things = takenBy('delete', parts.things)
  const names = things.map(({ singular }) => singular)
  const verb = program
    .command('delete')
    .summary('delete one thing')
    .description(
      `Deletes one ${names.slice(0, -1).join(', ')} or ${names.at(-1)}. What something else needs is refused: a ConfigSet that a group lists, a group that has nodes, a Namespace that alone says who may change what.`,
    )
    .argument('<kind>', names.join(' | '))
    .argument('<name>', 'its name; of a configset or deployment its path')
    .option(
      '--force',
      'what is in use, too: processes lose what a ConfigSet or a group holds, a Namespace leaves its paths to every key',
    )
    .option(
      '--forget',
      'a deployment that cannot be destroyed: end it without its engine; what it made may live on',
    )
    .option('--wait', 'follow the job to its end')
    .action(async (kindName: string, name: string, options: DeleteOptions, command: Command) => {
      const session = await openSession(command)
      const thing = thingNamed(kindName, things)
      if (options.forget === true && thing.singular !== 'deployment')
        throw new KonorError('KONOR_CLI_USAGE', '--forget is for a deployment alone')
      const client = session.client()
      const job = await client.write<JobView | undefined>('DELETE', thing.route(name), {
        // Nodes and tokens go without it, and their routes do not know the word.
        query: { force: FORCED.has(thing.singular) ? options.force : undefined, forget: options.forget },
      })
      if (job !== undefined) {
        if (options.forget === true) tellWarnings(session.io, job)
        else if (job.deployments !== undefined && job.finishedAt === undefined && options.wait !== true)
          session.io.note(
            `nothing is destroyed until a publisher promotes the plan: konor rollout status ${name}`,
          )
        await finishWrite(session, client, job, options)
        return
      }
      const data = { kind: thing.singular, name, deleted: true }
      const named = `${thing.singular}/${name}`
      await session.print({ data, names: [named], text: () => `${named} deleted\n` })
    })
  offerWords(verb, names)
  teach(verb, {
    examples: [
      ['konor delete group payments-old --wait', 'a group, when no node needs it any more'],
      ['konor delete configset /teams/payments/old', 'a whole ConfigSet'],
      ['konor delete deployment /shop/orders-db', 'destroy what it made, once a publisher promotes that'],
    ],
    next: 'konor get KIND.',
  })
}
