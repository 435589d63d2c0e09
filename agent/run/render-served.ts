import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { observeGroup } from './read-group.ts'
import { TemplateRenderer, type TemplateRendererOptions } from './templates/template-renderer.ts'
import { readTemplateSource } from './templates/template-spec.ts'

/** `konor render`: renders a template with the revision that the agent serves. It cannot affect a rollout. */
export async function renderServed(
  options: TemplateRendererOptions & { readonly template: string },
): Promise<string> {
  const source = readTemplateSource(options.template)
  for await (const reading of observeGroup(options)) {
    if (reading.activation === 0) break
    return await new TemplateRenderer(options).render(source, reading)
  }
  throw new KonorError('KONOR_RUN_NO_REVISION', `group ${options.group} has no revision on this node yet`)
}
