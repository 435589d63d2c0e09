import { fileOption } from '../manifest-files.ts'
import type { CliCommand } from '../cli-command.ts'

interface ValidateOptions {
  readonly file: readonly string[]
  readonly strict?: boolean
}

export function declareValidate(program: CliCommand): void {
  program
    .command('validate')
    .summary('check manifests without a central')
    .description(
      'Check manifests without a central: their syntax and fields, the files of entriesFrom, policies, rule examples, values against the Schemas and offer forms in the files, and references. Exit code 2 means that a manifest is invalid.',
    )
    .addOption(fileOption())
    .option(
      '--strict',
      'also fail on warnings, such as a reference to a resource that the files do not declare',
    )
    .example('konor validate -f config/', 'Check a directory before a commit')
    .example(
      'konor validate -f config/ --strict',
      'Also require that the files declare everything that they use',
    )
    .next('konor diff -f FILE.')
    .run(async (session, { file, strict = false }: ValidateOptions) => {
      const { validateManifests } = await import('../validate/validate-manifests.ts')
      const { resources, warnings } = await validateManifests(file, strict)
      for (const warning of warnings) session.io.note(`warning: ${warning}`)
      await session.print({
        data: { resources, warnings },
        names: resources,
        text: () =>
          `${resources.length === 1 ? '1 resource is' : `${resources.length} resources are`} valid\n`,
      })
    })
}
