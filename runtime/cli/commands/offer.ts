import type { Command } from 'commander'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'

export function declareOffer(program: Command): void {
  const offer = program.command('offer').summary('generate an offer from a Terraform module or Helm chart')
  offer.description(
    'Generate an offer from a local Terraform module or Helm chart. This command does not contact central.',
  )
  addExamples(offer, {
    examples: [['konor offer init modules/rds', 'Generate an Offer for a Terraform module']],
    next: 'konor apply -f offer.yaml.',
  })
  const init = offer
    .command('init')
    .summary('print an Offer with a form derived from a module or chart')
    .description(
      "Print an Offer manifest. The form is derived from a Terraform module's variables, or from a Helm chart's values.schema.json or values.yaml. The form omits secrets. Save the output in the current directory, because the module path is relative to it. This command does not contact central.",
    )
    .argument('<dir>', 'directory of a Terraform module or Helm chart')
    .option('--name <name>', 'offer name (default: the directory name)')
    .action(async (folder: string, options: { readonly name?: string }, command: Command) => {
      const session = await openSession(command)
      const { initOffer } = await import('../offer-init/init-offer.ts')
      const { document, text } = await initOffer(folder, options.name)
      if (session.format !== 'json') return session.io.out(text)
      await session.print({ data: document, names: [], text: () => text })
    })
  addExamples(init, {
    examples: [
      ['konor offer init modules/rds --name postgres', 'Derive the form from Terraform variables'],
      ['konor offer init charts/redis', 'Derive the form from Helm values'],
    ],
    next: 'save the output as offer.yaml, review the form, then konor apply -f offer.yaml.',
  })
}
