import type { CliCommand } from '../cli-command.ts'

export function declareOffer(program: CliCommand): void {
  const offer = program
    .command('offer')
    .summary('generate an offer from a Terraform module or Helm chart')
    .description(
      'Generate an offer from a local Terraform module or Helm chart. This command does not contact central.',
    )
    .example('konor offer init modules/rds', 'Generate an Offer for a Terraform module')
    .next('konor apply -f offer.yaml.')
  offer
    .command('init')
    .summary('print an Offer with a form derived from a module or chart')
    .description(
      "Print an Offer manifest. The form is derived from a Terraform module's variables, or from a Helm chart's values.schema.json or values.yaml. The form omits secrets. Save the output in the current directory, because the module path is relative to it. This command does not contact central.",
    )
    .argument('<dir>', 'directory of a Terraform module or Helm chart')
    .option('--name <name>', 'offer name (default: the directory name)')
    .option(
      '--runners <group>',
      'group whose agents may run the module. Central refuses an offer without one',
    )
    .example(
      'konor offer init modules/rds --name postgres --runners runners',
      'Derive the form from Terraform variables',
    )
    .example('konor offer init charts/redis', 'Derive the form from Helm values')
    .next('save the output as offer.yaml, review the form, then konor apply -f offer.yaml.')
    .run(async (session, folder: string, options: { readonly name?: string; readonly runners?: string }) => {
      const { initOffer } = await import('../offer-init/init-offer.ts')
      const { document, text } = await initOffer(folder, options.name, options.runners)
      if (session.format !== 'json') return session.io.out(text)
      await session.print({ data: document, names: [], text: () => text })
    })
}
