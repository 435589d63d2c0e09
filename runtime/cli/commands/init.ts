import type { CliCommand } from '../cli-command.ts'
import type { InitOptions } from '../init/init-service.ts'
import { commentsOption, expandOption } from './config-import.ts'

export function declareInit(program: CliCommand): void {
  program
    .command('init')
    .summary('set up a service from its configuration files')
    .description(
      "Write a service's manifests and apply them: the ConfigSet /NAME/base with the shared values, for each environment the ConfigSet /NAME/ENV and the Group NAME-ENV, and for an operator the Namespace /NAME. Then print one konor run --join command for each environment, with an ephemeral token. The program gets the same bytes and variables as before. Likely secrets are sealed. The command overwrites no file and no resource.",
    )
    .argument('<name>', 'name of the service')
    .argument(
      '[file...]',
      "the service's configuration. Each variable of a .env file becomes an entry, and any other file is one entry. ENV=FILE, or a name such as .env.staging, is for one environment",
    )
    .option('--environments <names>', 'environments, in the order that a change reaches them', 'staging,prod')
    .option('--dir <path>', 'directory for the manifests', 'config')
    .option(
      '--port <[host:]port[:program-port]>',
      'for a web service: put this flag into the printed commands, so that konor run counts requests and holds them during a restart',
    )
    .option('--shared', 'let several environments use the database, queue or cache that one file names')
    .option('--whole', 'seal a file with a secret as a whole, instead of only its secrets')
    .option(
      '--split',
      'make an entry of each top-level key of a .json, .yaml, .toml, .properties or .ini file, unless that changes its meaning',
    )
    .addOption(expandOption())
    .addOption(commentsOption())
    .option('--dry-run', 'run every check and print the manifests, without writing or applying them')
    .example('konor init shop .env --port 8080', 'Set up a web service that reads variables')
    .example('konor init shop .env.staging .env.production', 'Give each environment its own values')
    .example('konor init forge conf/app.ini --dry-run', 'Preview the manifests for a configuration file')
    .example('konor init web nginx.conf --environments dev,staging,prod', 'Use three environments')
    .next('run the printed konor run --join command on each node, then konor doctor.')
    .run(async (session, name: string, files: readonly string[], options: InitOptions) => {
      const { initService } = await import('../init/init-service.ts')
      await initService(session, name, files, options)
    })
}
