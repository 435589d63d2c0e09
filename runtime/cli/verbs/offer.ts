import type { Command } from 'commander'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

export function declareOffer(program: Command): void {
  const offer = program.command('offer').summary('write an offer for an existing module or chart')
  offer.description('Reads a module or chart from a folder. Needs no central.')
  teach(offer, {
    examples: [['konor offer init modules/rds', 'an Offer for a Terraform module']],
    next: 'konor apply -f offer.yaml.',
  })
  const init = offer
    .command('init')
    .summary('print an Offer with a form derived from a module or chart')
    .description(
      "Prints an Offer manifest. The form is derived from a Terraform module's variables, or from a Helm chart's values.schema.json or values.yaml. Secrets stay out of the form. Save the output in the current directory, because the path to the folder starts there. Needs no central.",
    )
    .argument('<dir>', 'the folder of a Terraform module or a Helm chart')
    .option('--name <name>', "the offer's name; default: the folder's name")
    .action(async (folder: string, options: { readonly name?: string }, command: Command) => {
      const session = await openSession(command)
      const { initOffer } = await import('../offer-init/init-offer.ts')
      const { document, text } = await initOffer(folder, options.name)
      if (session.format !== 'json') return session.io.out(text)
      await session.print({ data: document, names: [], text: () => text })
    })
  teach(init, {
    examples: [
      ['konor offer init modules/rds --name postgres', 'from the variables of a Terraform module'],
      ['konor offer init charts/redis', 'from the values of a Helm chart'],
    ],
    next: 'save the output as offer.yaml, review the form, then konor apply -f offer.yaml.',
  })
}
