import { type EngineChoice, engineOf } from '../../../actors/stack/offer.ts'
import { argoOf } from '../../../actors/vocabulary/delivery.ts'
import { closed, type Schema, text } from '../../manifest/json-schema.ts'
import type { Problem } from '../../manifest/problems.ts'
import { nameSchema } from '../../manifest/schemas.ts'

/** No folder begins with a dot: `..`, `.git` and `.github` are out of reach. */
const FOLDER = '([A-Za-z0-9_]|\\{name(space)?\\})([A-Za-z0-9_.-]|\\{name(space)?\\})*'
const shaped = (pattern: string, description: string) => ({ ...text(description), pattern, maxLength: 253 })

const argoOptions = closed(
  {},
  {
    namespace: shaped(
      '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$',
      'a namespace for the Application, such as argocd',
    ),
    project: shaped('^[a-z0-9][a-z0-9.-]*$', 'a project of Argo CD, such as default'),
    destination: shaped('^\\S+$', 'a cluster of Argo CD, by its name or as https://…'),
  },
)

export const deliverSchema: Schema = closed(
  {
    git: { ...nameSchema, description: 'a Source that is a Git repository' },
    path: shaped(
      `^${FOLDER}(/${FOLDER})*$`,
      'a folder such as staging/{name}, with no part that begins with a dot',
    ),
  },
  {
    argocd: {
      anyOf: [{ type: 'boolean' }, argoOptions],
      description: 'whether an Application of Argo CD is made and followed',
    },
  },
)

/** What is wrong with `deliver` beside the rest of its choice, which is at `pointer`. */
export function deliverProblems(choice: EngineChoice, pointer: string): readonly Problem[] {
  const { deliver, ready, outputs } = choice
  if (deliver === undefined) return []
  const { engine, module } = engineOf(choice)
  const argo = argoOf(deliver)
  const elsewhere =
    argo?.destination !== undefined && 'cannot be read from another destination than that of the runner'
  const faults = {
    deliver: engine === 'crossplane' && 'is only for helm, kubernetes',
    [engine]:
      module.startsWith('/') &&
      "expected a folder beside this file: deliver commits none of the runner's files",
    'deliver/path':
      !deliver.path.includes('{name}') && 'expected {name} in it, so that each deployment has its own folder',
    'deliver/argocd/destination':
      /:\/\/.*[@?]/.test(argo?.destination ?? '') &&
      'expected an address without user, password or query, since it is kept in plain',
    ready:
      ready !== undefined && (argo === undefined ? 'needs argocd: a commit alone is never ready' : elsewhere),
    outputs: outputs !== undefined && elsewhere,
  }
  return Object.entries(faults).flatMap(([field, message]) =>
    message === false ? [] : [{ pointer: `${pointer}/${field}`, message }],
  )
}
