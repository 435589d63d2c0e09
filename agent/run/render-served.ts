import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { type CborValue, isCborMap } from '../../actors/domain/canonical/cbor-value.ts'
import { entriesInUse, listKeys, secretReferenceKeys } from './process-variables.ts'
import { observeGroup } from './read-group.ts'
import { TemplateRenderer, type TemplateRendererOptions } from './templates/template-renderer.ts'
import { readTemplateSource, type TemplateSource } from './templates/template-spec.ts'

/**
 * `konor render`: renders a template with the revision that the agent serves. It cannot affect a rollout. Each secret
 * reference becomes a placeholder.
 */
export async function renderServed(
  options: TemplateRendererOptions & { readonly template: string },
  warn: (message: string) => void,
): Promise<string> {
  const source = sourceOf(options.template)
  for await (const { activation, revision, values } of observeGroup(options)) {
    if (activation === 0) break
    const files = [{ ...source, path: '' }]
    const references = secretReferenceKeys(entriesInUse(values, { files, hasCommand: false }))
    const shown = Object.fromEntries(
      Object.entries(values).map(([key, value]) => [key, withPlaceholders(value, key)]),
    )
    // The warning comes first, because it also explains why a filter such as parse_json fails.
    if (references.length > 0)
      warn(`the output has placeholders for ${listKeys(references)}: only konor run --resolve reads secrets`)
    // Without `await`, a failure would be unhandled while the loop closes its connection.
    return await new TemplateRenderer(options).render(source, { revision, values: shown })
  }
  throw new KonorError('KONOR_RUN_NO_REVISION', `group ${options.group} has no revision on this node yet`)
}

/** Replaces the usage line of `konor run` in an error. */
function sourceOf(template: string): TemplateSource {
  try {
    return readTemplateSource(template)
  } catch (thrown) {
    throw new KonorError('KONOR_CLI_USAGE', (thrown as Error).message, {
      help: 'konor render --group G --template FILE|key:NAME',
    })
  }
}

/** Every quoting filter accepts the placeholder. */
function withPlaceholders(value: CborValue, path: string): CborValue {
  if (Array.isArray(value))
    return value.map((item: CborValue, at) => withPlaceholders(item, `${path}[${at}]`))
  if (!isCborMap(value)) return value
  if (Object.hasOwn(value, '$secret')) return `<unresolved secret ${path.replaceAll('$', '')}>`
  return Object.fromEntries(
    Object.entries(value).map(([key, member]) => [key, withPlaceholders(member, `${path}.${key}`)]),
  )
}
