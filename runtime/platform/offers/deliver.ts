import { type EngineChoice, engineOf } from '../../../actors/deployment/offer.ts'
import { argoOf, MESSAGE_PLACEHOLDERS, PLACEHOLDER } from '../../../actors/domain/delivery.ts'
import { closed, type Schema, text } from '../../core/manifest/json-schema.ts'
import type { Problem } from '../../core/manifest/problems.ts'
import { nameSchema } from '../../core/manifest/schemas.ts'

/** No folder may start with a dot, which excludes `..`, `.git` and `.github`. */
const FOLDER = '([A-Za-z0-9_]|\\{name(space)?\\})([A-Za-z0-9_.-]|\\{name(space)?\\})*'
const MESSAGE_LENGTH_MAX = 2_000
const patternString = (pattern: string, description: string) => ({
  ...text(description),
  pattern,
  maxLength: 253,
})

const argoOptions = closed(
  {},
  {
    namespace: patternString(
      '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$',
      'the namespace of the Argo CD Application, such as argocd',
    ),
    project: patternString('^[a-z0-9][a-z0-9.-]*$', 'an Argo CD project, such as default'),
    destination: patternString('^\\S+$', 'an Argo CD cluster name or https:// URL'),
  },
)

export const deliverSchema: Schema = closed(
  {
    git: { ...nameSchema, description: 'the name of the Source for the target Git repository' },
    path: patternString(
      `^${FOLDER}(/${FOLDER})*$`,
      'a directory such as staging/{name}, where no component starts with a dot',
    ),
  },
  {
    branch: patternString(
      `^${FOLDER}(/${FOLDER})*$`,
      "a branch such as konor/{name}, which the runner pushes for a merge into the source's branch",
    ),
    message: {
      ...text('a template for the commit message, such as "chore({name}): {action} {path}"'),
      maxLength: MESSAGE_LENGTH_MAX,
    },
    argocd: {
      anyOf: [{ type: 'boolean' }, argoOptions],
      description: 'whether to create and monitor an Argo CD Application',
    },
  },
)

/** Validates `deliver` against the rest of the engine choice at `pointer`. */
export function deliverProblems(choice: EngineChoice, pointer: string): readonly Problem[] {
  const { deliver, ready, outputs } = choice
  if (deliver === undefined) return []
  const { engine, module } = engineOf(choice)
  const argo = argoOf(deliver)
  const elsewhere =
    argo?.destination !== undefined && "is not supported when the destination is not the runner's own cluster"
  const faults = {
    deliver: engine === 'crossplane' && 'is supported only for helm and kubernetes',
    [engine]:
      module.startsWith('/') &&
      'expected a directory relative to this manifest: deliver does not commit files from the runner',
    'deliver/path':
      !deliver.path.includes('{name}') &&
      'expected a path that contains {name}, so that each deployment has its own directory',
    'deliver/branch': deliver.branch !== undefined && branchFault(deliver.branch),
    'deliver/message': deliver.message !== undefined && messageFault(deliver.message),
    'deliver/argocd/destination':
      /:\/\/.*[@?]/.test(argo?.destination ?? '') &&
      'expected a URL without a user, password or query, because the URL is stored unencrypted',
    ready:
      ready !== undefined &&
      (argo === undefined ? 'requires argocd: readiness cannot be checked from only a commit' : elsewhere),
    outputs: outputs !== undefined && elsewhere,
  }
  return Object.entries(faults).flatMap(([field, message]) =>
    message === false ? [] : [{ pointer: `${pointer}/${field}`, message }],
  )
}

function branchFault(branch: string): string | false {
  if (!branch.includes('{name}'))
    return 'expected a branch that contains {name}, so that each deployment has its own branch'
  if (branch.startsWith('refs/')) return 'expected the name of a branch without refs/, such as konor/{name}'
  return (
    /\.\.|\.$|\.lock(\/|$)/.test(branch) &&
    'expected a valid Git branch name: it cannot contain two dots in a row, or end with a dot or .lock'
  )
}

function messageFault(template: string): string | false {
  const known = MESSAGE_PLACEHOLDERS.map(name => `{${name}}`)
  const unknown = template.match(PLACEHOLDER)?.find(found => !known.includes(found))
  if (unknown !== undefined)
    return `unknown placeholder ${JSON.stringify(unknown)}: expected one of ${known.join(', ')}`
  if (/[{}]/.test(template.replaceAll(PLACEHOLDER, '')))
    return 'expected single braces only around a placeholder, as in {name}'
  if (/[^\P{Cc}\n]/u.test(template)) return 'expected text without control characters, except line feeds'
  return !/^ *\S/.test(template) && 'expected a subject in the first line'
}
