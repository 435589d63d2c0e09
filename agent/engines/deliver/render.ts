import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { FOLDER_FILES_MAX } from '../../../runtime/lib/git/branch-folder.ts'
import { deliveredText } from '../../../runtime/lib/git/delivered-file.ts'
import type { EngineContext } from '../engine.ts'
import { commandRunnerFor } from '../kubernetes/cluster-engine.ts'
import { commandFailure } from '../kubernetes/cluster.ts'
import { objectsOf } from '../kubernetes/helm-release.ts'
import { PATH_ANNOTATION } from '../kubernetes/kubernetes.ts'
import { filesIn, manifestsOf } from '../kubernetes/manifests.ts'
import { addressOf, failure, groupOf, isSecret, type KubeObject, type Names } from '../kubernetes/objects.ts'
import { manifestText } from './manifest-text.ts'

const FILE_NAME_LENGTH_MAX = 180
/**
 * Built-in cluster-scoped kinds, listed because rendering contacts no cluster. Kubernetes ignores a namespace on any
 * other cluster-scoped kind.
 */
const WITHOUT_NAMESPACE =
  /^(Namespace|PersistentVolume|ClusterRole(Binding)?|CustomResourceDefinition|APIService|(Storage|Priority|Ingress|Runtime)Class|(Mutating|Validating)WebhookConfiguration)$/

/** Renders a deployment's objects without a cluster. */
export type Render = (engineContext: EngineContext, names: Names) => Promise<readonly KubeObject[]>

export interface ManifestFile {
  readonly object: KubeObject
  readonly text: string
}

export const renderFolder: Render = async ({ module, values }, names) =>
  manifestsOf(await filesIn(module), names, values)

export function renderChart(helm: string): Render {
  return async (engineContext, { name, namespace }) => {
    const args = [
      name,
      engineContext.module,
      `--namespace=${namespace}`,
      `--values=${engineContext.valuesFile}`,
    ]
    const render = async (): Promise<readonly KubeObject[]> => {
      const ran = await commandRunnerFor(engineContext)(helm, ['template', ...args, '--skip-tests'])
      if (ran.code !== 0) throw commandFailure('helm', ran)
      return objectsOf({ manifest: ran.stdout })
    }
    const [first, second] = [await render(), await render()]
    for (const one of first) refuseUndeliverable(one, namespace)
    const nondeterministic = first.find((one, at) => JSON.stringify(one) !== JSON.stringify(second[at]))
    if (nondeterministic === undefined) return first
    throw failure({
      address: addressOf(nondeterministic, namespace),
      summary: 'the chart renders it differently each time, so every plan would create a commit',
      detail: 'Remove random values and timestamps from the chart',
    })
  }
}

/** Returns one file per object, keyed by file name. */
export function filesOf(
  objects: readonly KubeObject[],
  names: Names,
  annotate?: (object: KubeObject) => KubeObject,
): ReadonlyMap<string, ManifestFile> {
  if (objects.length === 0 || objects.length > FOLDER_FILES_MAX)
    throw failure({ summary: `the offer has ${objects.length} objects: expected 1 to ${FOLDER_FILES_MAX}` })
  const files = new Map<string, ManifestFile>()
  for (const one of objects) {
    refuseUndeliverable(one, names.namespace)
    const { apiVersion, kind, metadata: given, ...rest } = one
    const metadata = {
      ...given,
      namespace: WITHOUT_NAMESPACE.test(kind) ? undefined : given.namespace || names.namespace,
      annotations: { ...given.annotations, [PATH_ANNOTATION]: names.path },
    }
    const plain = { apiVersion, kind, metadata, ...rest }
    const object = annotate?.(plain) ?? plain
    const name = fileNameOf(object, names.namespace)
    if (files.has(name))
      throw failure({ address: addressOf(object, names.namespace), summary: 'the offer contains it twice' })
    files.set(name, { object, text: deliveredText(names.path, manifestText(object)) })
  }
  return files
}

function refuseUndeliverable(object: KubeObject, home: string): void {
  const address = addressOf(object, home)
  if (isSecret(object) && Object.keys({ ...object.data, ...object.stringData }).length > 0)
    throw failure({
      address,
      summary: 'a Secret with data would be stored in Git in plain text, so nothing was committed',
      detail: 'Have a controller create it, for example from an ExternalSecret or a SealedSecret',
    })
  // Argo CD would apply the items as objects that no plan has shown.
  if (Array.isArray(Reflect.get(object, 'items')))
    throw failure({ address, summary: 'lists are not supported: put each item in its own document' })
  // Running `konor apply` on that branch would declare it, bypassing the permissions of the offer's author.
  if (object.apiVersion.startsWith('konorkestra/'))
    throw failure({ address, summary: 'Konorkestra manifests cannot be delivered' })
}

function fileNameOf(object: KubeObject, home: string): string {
  const { name, namespace = home } = object.metadata
  const group = groupOf(object).includes('.') ? `.${groupOf(object)}` : ''
  const whole = [object.kind.toLowerCase() + group, ...(namespace === home ? [] : [namespace]), name].join(
    '_',
  )
  const plain = whole.replaceAll(/^\.|[^\w.-]/g, '-').slice(0, FILE_NAME_LENGTH_MAX)
  return `${plain === whole ? plain : `${plain}_${digestOf(whole).slice(0, 10)}`}.yaml`
}
