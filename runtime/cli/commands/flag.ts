import type { Command } from 'commander'
import type { CompiledFlag } from '../../../agent/openfeature/flagd-flag.ts'
import { flagProblem } from '../../core/manifest/flags/check-flag.ts'
import { type Fields, FLAG_KEY, isFields, isFlagEntry } from '../../core/manifest/flags/flag.ts'
import { flagd } from '../../core/manifest/flags/flagd-library.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { openSession, type Session } from '../session.ts'
import { keyAt } from './config.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'
import { FLAG_STATUS_TITLES, flagUseSuffix } from '../../core/contract/flag-status.ts'
import type { FlagsView, FlagView } from '../../core/contract/views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { renderTable } from '../output/print.ts'
import { namesText } from '../output/render-diff.ts'
import { absolute } from '../resources/config-sets.ts'

interface EvalOptions {
  readonly at?: string
  readonly reveal?: boolean
}

export function declareFlag(program: CliCommand): void {
  const flag = program
    .command('flag')
    .summary('list and evaluate feature flags')
    .description(
      'List and evaluate feature flags. A flag is an entry, so konor config and konor apply change it.',
    )
  flag
    .command('ls')
    .summary('list flags, and the groups in which they are on')
    .argument('[path]', 'list only the flags of the ConfigSets at or below this path')
    .example('konor flag ls', 'List all flags that are not sealed')
    .example('konor flag ls /shop -o wide', 'List the flags of one service, with all groups and ConfigSets')
    .next('konor flag eval PATH/KEY.')
    .run((session, path: string | undefined) => printFlags(session, absolute(path ?? '/')))
  // The program consumes every --context, because that is also a global option.
  const contexts: string[] = []
  program.on('option:context', (value: string) => contexts.push(value))
  const evaluate = flag
    .command('eval')
    .summary('print the variant of a flag that a user gets')
    .argument('<path>', 'PATH/KEY of the flag')
    .option(
      '--context <json>',
      'evaluation context as a JSON object; targetingKey identifies the user. To also select a cluster, repeat the option with its name',
    )
    .option('--at <version>', 'evaluate this version instead of the head')
    .option('--reveal', 'decrypt a sealed flag; requires the publisher role and is audited')
    .action(async (path: string, options: EvalOptions, command: Command) => {
      const given = contexts.splice(0)
      const cluster = given.findLast(one => !isJsonLike(one))
      program.setOptionValueWithSource('context', cluster, cluster === undefined ? 'default' : 'cli')
      const context = contextIn(given.findLast(isJsonLike) ?? '{}')
      return printEvaluation(await openSession(command), path, context, options)
    })
  for (const command of [flag, evaluate])
    command
      .example(
        `konor flag eval /shop/new-checkout --context '{"targetingKey":"user-1"}'`,
        'Evaluate a flag for one user',
      )
      .next(
        'konor apply -f FILE changes the flag. Add --urgent --message TEXT to switch it off at once, or undo a change with konor job undo ID.',
      )
}

async function printFlags(session: Session, below: string): Promise<void> {
  const { items, incomplete, hidden } = await session.client().get<FlagsView>('/api/v1/flags', { below })
  await session.print({
    data: items,
    names: items.flatMap(({ key, paths }) => paths.map(path => `${path}/${key}`)),
    text: isWide => renderTable(items, flagColumns(isWide), isWide),
  })
  if (hidden !== undefined)
    session.io.note(`this list omits groups with layers that you may not read: ${namesText(hidden)}`)
  if (incomplete)
    session.io.note('this list is incomplete, because it reached a limit: narrow it with konor flag ls PATH')
}

function flagColumns(isWide: boolean): readonly Column<FlagView>[] {
  const statuses = FLAG_STATUS_TITLES.map(([status, title]): Column<FlagView> => ({
    title: title.toUpperCase(),
    cell({ groups }) {
      const names = groups
        .filter(use => use.status === status)
        .map(use => `${use.group}${flagUseSuffix(use)}`)
      return (isWide ? names.join(', ') : namesText(names)) || undefined
    },
  }))
  return [
    { title: 'FLAG', cell: ({ key }) => key },
    ...statuses,
    { title: 'CONFIGSETS', cell: ({ paths }) => paths.join(', '), wide: true },
  ]
}

function isJsonLike(text: string): boolean {
  return /[{["=:]/.test(text)
}

async function printEvaluation(
  session: Session,
  path: string,
  context: Fields,
  options: EvalOptions,
): Promise<void> {
  const query = { version: options.at, reveal: options.reveal }
  const noPath = usageError(`expected PATH/KEY, such as /shop/new-checkout, found ${path}`)
  const { key, value: entry, running = [] } = await keyAt(session.client(), path, query, noPath)
  if (isSealed(entry)) throw usageError(`${path} is sealed: add --reveal to evaluate it`)
  if (!isFlagEntry(entry))
    throw usageError(`${path} is not a flag: expected a value of the form { "$flag": … }`)
  const problem = flagProblem(entry, [])
  if (problem !== undefined)
    throw usageError(`${path} is not a valid flag: ${problem.pointer}: ${problem.message}`)
  const { compileFlag } = await import('../../../agent/openfeature/flagd-flag.ts')
  const result = compileFlag(flagd(), key, entry[FLAG_KEY])(context as Parameters<CompiledFlag>[0])
  if (result.errorCode !== undefined)
    throw usageError(`cannot evaluate ${path} for this context: ${result.errorMessage}`)
  const { value = null, variant = null, reason } = result
  const others = running.flatMap(({ groups }) => groups)
  if (others.length > 0)
    session.io.note(`this is the newest version; another one runs in ${others.join(', ')}`)
  const served =
    variant === null ? "the default in the program's code" : `${JSON.stringify(value)}, variant ${variant}`
  await session.print({
    data: { value, variant, reason },
    names: [path],
    text: () => `${visibleText(served)} (${reason})\n`,
  })
}

function contextIn(text: string): Fields {
  let context: unknown
  try {
    context = JSON.parse(text)
  } catch {
    // The error below explains the format.
  }
  if (isFields(context) && typeof (context['targetingKey'] ?? '') === 'string') return context
  throw usageError(
    `--context expects a JSON object whose targetingKey is a string, such as '{"targetingKey":"user-1"}'`,
  )
}
