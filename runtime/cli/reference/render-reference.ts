import { ERROR_CODES, errorPage, errorPageName } from '../../control/problem.ts'
import { generateOpenApi } from '../../api/generate-openapi.ts'
import { KINDS } from '../../kinds/kinds.ts'
import { manifestSchema } from '../../manifest/manifest-schema.ts'
import type { Command } from '../program.ts'
import { releaseVersion } from '../program-version.ts'
import { renderCliReference } from './render-cli-reference.ts'
import { renderConfigReference } from './render-config-reference.ts'
import { renderErrorIndex } from './render-error-index.ts'
import { renderMetricsReference } from './render-metrics-reference.ts'

/** Every generated file below `docs/reference`, by its path there; `program` is the whole of `konor`. */
export async function renderReference(program: Command): Promise<ReadonlyMap<string, string>> {
  const pages = ERROR_CODES.map(code => [`errors/${errorPageName(code)}.md`, errorPage(code)] as const)
  return new Map([
    ['cli.md', renderCliReference(program)],
    ['config.md', renderConfigReference()],
    ['errors/README.md', renderErrorIndex()],
    ['metrics.md', renderMetricsReference()],
    ['manifest.schema.json', `${JSON.stringify(manifestSchema(KINDS), null, 2)}\n`],
    ['openapi.json', await generateOpenApi(releaseVersion())],
    ...pages,
  ])
}

/** `docs/reference/` of the project that this file was built in. */
export const REFERENCE_FOLDER = new URL('../../../../docs/reference/', import.meta.url)
