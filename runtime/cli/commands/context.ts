import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import process from 'node:process'
import { printableList } from '../output/print.ts'
import { contextNamed, readContexts, writeContexts } from '../settings/contexts.ts'
import { contextsFile } from '../settings/default-paths.ts'
import { isFound, isLocalUrl, unconfirmed } from '../settings/found-file.ts'
import { refuseKeyFile } from '../endpoint.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'

/** Variables that override the current context and are easily left set in a shell. */
const OVERRIDING_VARIABLES = ['KONOR_URL', 'KONOR_API_KEY', 'KONOR_API_KEY_FILE']

export function declareContext(program: CliCommand): void {
  const context = program
    .command('context')
    .summary('manage saved central URLs and API key files')
    .description(
      'Manage contexts. A context saves a central URL and an API key file under a name, for the current OS user.',
    )
    .example(
      'konor context set prod --url https://konor.example:7600 --api-key-file ~/prod.key',
      'Save a context',
    )
    .example('konor context use prod', 'Switch to that context')
    .next('konor get groups, or --context NAME for one command.')
  declareSet(context)
  declareUse(context)
  declareList(context)
  declareRemove(context)
}

function declareSet(context: CliCommand): void {
  context
    .command('set')
    .summary('save a context')
    .argument('<name>', 'context name')
    .example(
      'konor context set prod --url https://konor.example:7600 --api-key-file ~/prod.key',
      'Save a URL and an API key file as prod',
    )
    .next('konor context use NAME.')
    .run(({ settings, io }, name: string) => {
      const url = settings.text('url')
      if (url === undefined || settings.origin('url') === 'fallback')
        throw usageError('missing --url: run konor context set NAME --url URL')
      const keyFile = settings.text('api-key-file')
      if (keyFile !== undefined && !existsSync(keyFile)) io.note(`note: ${keyFile} does not exist yet`)
      const file = contextsFile(process.env)
      const before = readContexts(file)
      // A saved context confirms its URL for later commands, so a found file must not supply that URL.
      if (isFound(settings, 'url') && !isLocalUrl(url))
        throw unconfirmed(settings, `save ${url} as a context`, ', or name the central with --url')
      if (keyFile !== undefined)
        refuseKeyFile(settings, { url, contexts: before, isRedirected: false }, keyFile)
      const saved = { url, ...(keyFile === undefined ? {} : { apiKeyFile: resolve(keyFile) }) }
      writeContexts(file, { current: name, ...before, contexts: { ...before.contexts, [name]: saved } })
      io.note(`context ${name} saved`)
    })
}

function declareUse(context: CliCommand): void {
  context
    .command('use')
    .summary('switch to a context')
    .argument('<name>', 'context name')
    .example('konor context use prod', 'Use prod for later commands')
    .next('konor get groups.')
    .run(({ io }, name: string) => {
      const file = contextsFile(process.env)
      const contexts = readContexts(file)
      const { url } = contextNamed(contexts, name)
      writeContexts(file, { ...contexts, current: name })
      io.note(`switched to context ${name}: ${url}`)
      const first = OVERRIDING_VARIABLES.filter(variable => (process.env[variable] ?? '') !== '')
      if (first.length > 0) io.note(`note: this shell overrides the context; unset ${first.join(' and ')}`)
    })
}

function declareList(context: CliCommand): void {
  context
    .command('ls')
    .alias('list')
    .summary('list contexts')
    .example('konor context ls', 'List contexts and show the current one')
    .next('konor context use NAME.')
    .run(async session => {
      const { current, contexts } = readContexts(contextsFile(process.env))
      const rows = Object.entries(contexts).map(([name, saved]) => ({
        name,
        current: name === current,
        ...saved,
      }))
      const columns = [
        { title: 'NAME', cell: (row: (typeof rows)[number]) => row.name },
        { title: 'CURRENT', cell: (row: (typeof rows)[number]) => row.current },
        { title: 'URL', cell: (row: (typeof rows)[number]) => row.url },
        { title: 'KEY-FILE', cell: (row: (typeof rows)[number]) => row.apiKeyFile },
      ]
      await session.print(printableList(rows, columns, ({ name }) => `context/${name}`))
    })
}

function declareRemove(context: CliCommand): void {
  context
    .command('rm')
    .summary('remove a context')
    .argument('<name>', 'context name')
    .example('konor context rm old', 'Remove a context. Its key file remains')
    .next('konor context ls.')
    .run(({ io }, name: string) => {
      const file = contextsFile(process.env)
      const { current, contexts } = readContexts(file)
      contextNamed({ contexts }, name)
      const { [name]: _gone, ...kept } = contexts
      writeContexts(file, {
        ...(current === undefined || current === name ? {} : { current }),
        contexts: kept,
      })
      io.note(`context ${name} removed`)
    })
}
