import { posix } from 'node:path'
import type { KeyEdit } from '../../../actors/job/context.ts'
import type {
  DeploymentSpec,
  DeploymentOperation,
  DeploymentContext,
} from '../../../actors/deployment/context.ts'
import { engineOf, type OfferSpec, engineOptionsOf } from '../../../actors/deployment/offer.ts'
import { addressNamed } from '../../../actors/domain/address.ts'
import { deploymentStateAddress, upgradeAddress } from '../../../actors/domain/addresses.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { argoOf, type DeliveryOptions } from '../../../actors/domain/delivery.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isPathHidden, isOfferedTo, viewDenied } from '../../core/governance/reader.ts'
import { samePlaintext } from '../../core/governance/seal-entries.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { referencesIn } from '../../core/manifest/output-references.ts'
import {
  type Entries,
  type Labels,
  type ManifestDocument,
  type PlainDocument,
  plainDocumentsOfKind,
} from '../../core/manifest/manifest-document.ts'
import {
  declaredSet,
  documentContent,
  documentDigest,
} from '../../core/leader/prepare/versions/documents-to-changes.ts'
import { acceptedValues, rejectInvalidValues, withDefaults } from '../offers/form-values.ts'
import { groupNamed, declaredDocument } from '../../core/leader/state-queries.ts'
import { withReferencesChecked } from './references.ts'
import type { PlacedOrder } from '../../core/leader/commands/declare-body.ts'
import type { OrderOptions } from '../../core/contract/writes.ts'
import { pointerOf } from '../../core/manifest/json-pointer.ts'
import { overriddenChoice, formWithFixed } from '../offers/fixed-values.ts'
import { withOrderOptions } from './order-flags.ts'
import { inheritedLabels } from '../rules/rules.ts'
import type { Preparation, PreparedOrder } from '../../core/leader/preparation.ts'

/** One version of an offer, as stored in its blob. */
export interface OfferContent {
  readonly spec: OfferSpec
  readonly files?: Readonly<Record<string, Uint8Array>>
}

/** A manifest may deploy the same offer a thousand times, and an offer can be megabytes in size. */
const decodedOffers = new WeakMap<Uint8Array, OfferContent>()

type OfferVersion = DeploymentOperation['offer'] & OfferContent

/**
 * Returns the operations for the Deployments in `documents`. An unchanged Deployment is planned again, which detects
 * drift. Throws errors that the caller must fix.
 */
export function ordersOf(
  preparation: Preparation,
  { job, by }: { readonly job: string; readonly by: string },
  documents: readonly ManifestDocument[],
  options?: OrderOptions,
  message?: string,
): readonly PreparedOrder[] {
  const orders = plainDocumentsOfKind(documents, 'deployment').map(one =>
    orderOf(preparation, { job, by }, one, documents),
  )
  return withReferencesChecked(preparation.view, by, orders).map(one =>
    withOrderOptions(preparation, one, options, message),
  )
}

/** Returns the operation for one Deployment in `documents`. Its references are not checked yet. */
export function orderOf(
  preparation: Preparation,
  { job, by }: { readonly job: string; readonly by: string },
  { name: path, labels, spec: given }: PlainDocument,
  documents: readonly ManifestDocument[],
  checkForm = rejectInvalidValues,
): PlacedOrder {
  if (isPathHidden(preparation.view, by, path)) throw viewDenied(path)
  const spec = given as unknown as DeploymentSpec
  const stack = contextAt(preparation.view, deploymentStateAddress(path))
  const offer = selectOfferVersion(preparation, by, spec, stack, documents)
  const made = engineInputsOf(preparation, { path, spec, labels }, offer, documents, checkForm)
  const carried = openUpgradeOrder(stack, spec) !== undefined && { isUpgrade: true as const }
  return { path, order: { jobs: [job], by, to: 'change', spec, labels, ...made, ...carried } }
}

/**
 * Returns the operation for a deployment's document with another offer version, without a job. The document's author
 * remains the author, because rules and shares depend on that user's teams. Throws like `ordersOf`.
 */
export function orderAtVersion(
  preparation: Preparation,
  stack: DeploymentContext,
  pin: DeploymentOperation['offer'],
): PlacedOrder {
  const { view, blob } = preparation
  const { path, declared } = stack
  const { by, spec, labels } = declared
  const made = engineInputsOf(
    preparation,
    { path, spec, labels },
    { ...decodeOffer(blob(pin.digest)), ...pin },
    [],
  )
  const order: DeploymentOperation = { jobs: [], by, to: 'change', spec, labels, ...made, isUpgrade: true }
  // References stay authorized, even after their author has left.
  const placesOf = ({ needs = [] }: DeploymentOperation) =>
    digestOf(needs.map(need => [need.path, need.output, need.at]))
  if (placesOf(order) === placesOf(declared))
    return { path, order: { ...order, ...(declared.needs && { needs: declared.needs }) } }
  return withReferencesChecked(view, by, [{ path, order }])[0] ?? { path, order }
}

function engineInputsOf(
  { view, evaluate }: Preparation,
  { path, spec, labels }: Pick<DeploymentOperation, 'spec' | 'labels'> & { readonly path: string },
  offer: OfferVersion,
  documents: readonly ManifestDocument[],
  checkForm = rejectInvalidValues,
) {
  const stack = contextAt(view, deploymentStateAddress(path))
  const { engine, module, runners, options } = engineFor(spec.uses, offer.spec, path, {
    ...labels,
    ...inheritedLabels(view, path, documents),
  })
  refuseEngineOrOfferChange(stack, spec.uses, engine)
  rejectDeliveryChange(view, stack, options?.deliver, documents)
  if (stack?.touched?.offer.digest === offer.digest && stack.touched.runners !== runners)
    throw invalid(
      `these labels would move the state of ${path} to other runners: restore its labels`,
      '/metadata/labels',
    )
  const fixed = overriddenChoice(spec.with ?? {}, options?.values ?? {})
  if (fixed !== undefined)
    throw invalid(
      `the offer ${spec.uses} has a fixed value for ${fixed.join('.')} at ${path}. Leave that field out`,
      pointerOf(['spec', 'with', ...fixed]),
    )
  const form = formWithFixed(offer.spec.form ?? {}, options?.values)
  const { urgentOutputs } = offer.spec
  const values = withDefaults(form, spec.with ?? {}) as Entries
  const { needs } = referencesIn(values)
  checkForm(evaluate, spec.uses, form, values, { open: needs, accepted: acceptedValues(stack, offer) })
  const inputs = digestOf([offer.digest, engine, module, values, ...(options ? [options] : [])])
  const pin = { version: offer.version, digest: offer.digest }
  return {
    offer: pin,
    engine,
    module,
    ...(options && { options }),
    ...(urgentOutputs && { urgentOutputs }),
    runners,
    values,
    inputs,
    digest: digestOf([inputs, spec as unknown as Entries, labels]),
    ...(needs.length > 0 && { needs }),
  }
}

/**
 * Returns the open upgrade or rollback operation. A document that is declared meanwhile inherits its version, so that
 * a pipeline does not cancel the upgrade. A pinned version cancels it, and so does `upgrade: never` before the apply
 * starts.
 */
function openUpgradeOrder(stack: DeploymentContext | undefined, { version, upgrade }: DeploymentSpec) {
  if (stack?.declared.isUpgrade !== true || stack.order === null || stack.isDeleting) return undefined
  const hasStarted = stack.touched?.offer.version === stack.declared.offer.version
  return version === undefined && (upgrade !== 'never' || hasStarted) ? stack.declared : undefined
}

/** Returns the version for new deployments if the upgrade to the newest version was rolled back. */
export function fallbackFor(view: StateView, offer: string, newest: number): number | undefined {
  const upgrade = contextAt(view, upgradeAddress(offer))
  return upgrade?.to.version === newest && upgrade.back !== null ? upgrade.fallback : undefined
}

/**
 * Preserves the outputs that deployments added to a ConfigSet or group, so that reapplying a manifest that omits them
 * does not remove them.
 */
export function withOutputsKept(
  preparation: Preparation,
  documents: readonly ManifestDocument[],
  edited: readonly { readonly path: string }[],
): readonly ManifestDocument[] {
  const { view } = preparation
  if (view.count('stack') === 0) return documents
  return documents.map(document => {
    if (document.kind === 'ConfigSet') {
      const keys = contextAt(view, deploymentStateAddress(document.path))?.outputs.keys ?? []
      // An edit starts from the running version and must not reintroduce outputs that a group rejected.
      if (keys.length === 0 || edited.some(({ path }) => path === document.path)) return document
      const given = Object.entries(declaredSet(preparation, document.path).entries).filter(([key]) =>
        keys.includes(key),
      )
      return { ...document, entries: { ...Object.fromEntries(given), ...document.entries } }
    }
    if (document.kind !== 'Group') return document
    const layered = (groupNamed(view, document.name)?.sets ?? []).filter(
      path =>
        !document.sets.includes(path) &&
        contextAt(view, deploymentStateAddress(path))?.outputs.layered.includes(document.name),
    )
    return layered.length === 0 ? document : { ...document, sets: [...layered, ...document.sets] }
  })
}

/**
 * Rejects manual changes to a deployment's outputs, which would be mistaken for engine results. An edit is checked by
 * the keys that it names, because it may start from an older version.
 */
export function refuseEditedOutputs(
  preparation: Preparation,
  documents: readonly ManifestDocument[],
  edits: readonly KeyEdit[],
): void {
  for (const document of documents) {
    if (document.kind !== 'ConfigSet') continue
    const { path, entries } = document
    const keys = contextAt(preparation.view, deploymentStateAddress(path))?.outputs.keys ?? []
    if (keys.length === 0) continue
    const edit = edits.find(one => one.path === path)
    const [head, isSame] = [declaredSet(preparation, path).entries, samePlaintext(preparation.seals, path)]
    const key = keys.find(one =>
      edit === undefined
        ? !isSame(one, head[one] ?? null, entries[one] ?? null)
        : [...edit.set, ...edit.remove].includes(one),
    )
    if (key !== undefined)
      throw new KonorError('KONOR_ENGINE_IN_USE', `${key} of ${path} is an output of the deployment there`, {
        details: { path, key },
        help: 'Change the deployment, or override the key in a later ConfigSet of the group.',
      })
  }
}

export function decodeOffer(bytes: Uint8Array): OfferContent {
  const content = decodedOffers.get(bytes) ?? (decodeCanonical(bytes) as unknown as OfferContent)
  decodedOffers.set(bytes, content)
  return content
}

/**
 * Selects the offer version, in order of precedence: the named one, that of a running upgrade, the deployed one, the
 * newest.
 */
function selectOfferVersion(
  { view, blob }: Preparation,
  by: string,
  spec: DeploymentSpec,
  stack: DeploymentContext | undefined,
  together: readonly ManifestDocument[],
): OfferVersion {
  const { uses, version: named } = spec
  const known = declaredDocument(view, 'offer', uses)
  const coming = plainDocumentsOfKind(together, 'offer').find(({ name }) => name === uses)
  // Check both. An offer in the same apply must not expose older versions that are restricted to other teams.
  const specs = [coming, known].filter(one => one !== undefined).map(one => one.spec)
  if (specs.length === 0 || !specs.every(one => isOfferedTo(view, by, one)))
    throw new KonorError(
      'KONOR_ENGINE_NOT_FOUND',
      `offer ${uses} not found in your catalog: see konor get catalog`,
      {
        details: { offer: uses },
      },
    )
  const { versions = [] } = contextAt(view, addressNamed('offer', uses)) ?? {}
  const isNew = coming !== undefined && documentDigest(coming) !== known?.head.digest
  const newest = (versions[0]?.version ?? 0) + Number(isNew)
  const own = stack?.declared.spec.uses === uses ? [stack.applied, stack.previous, stack.declared] : []
  const present = own.length === 0 ? undefined : (openUpgradeOrder(stack, spec) ?? own[0])
  const wanted = named ?? present?.offer.version ?? fallbackFor(view, uses, newest) ?? newest
  if (isNew && wanted === newest)
    return {
      ...(documentContent(coming) as unknown as OfferContent),
      version: newest,
      digest: documentDigest(coming),
    }
  const pins: readonly (DeploymentOperation['offer'] | undefined)[] = [
    ...own.map(order => order?.offer),
    ...versions.filter(({ deleted }) => !deleted),
  ]
  const digest: Digest | undefined = pins.find(one => one?.version === wanted)?.digest
  if (digest !== undefined) return { ...decodeOffer(blob(digest)), version: wanted, digest }
  throw invalid(
    `version ${wanted} of offer ${uses} does not exist or is no longer retained: the newest is ${newest}`,
    '/spec/version',
  )
}

function engineFor(uses: string, { engines }: OfferSpec, path: string, labels: Labels) {
  const choice = engines.find(({ where = {} }) =>
    Object.entries(where).every(([name, value]) => labels[name] === value),
  )
  if (choice !== undefined) {
    const { engine, module } = engineOf(choice)
    return {
      engine,
      module: posix.normalize(module),
      runners: choice.runners ?? null,
      options: engineOptionsOf(choice),
    }
  }
  const wanted = engines.map(({ where }) => JSON.stringify(where)).join(' or ')
  const message = `offer ${uses} requires the labels ${wanted}, but ${path} and its Namespaces have ${JSON.stringify(labels)}`
  throw invalid(message, '/metadata/labels')
}

/** An engine cannot read another engine's state, and another offer would treat the existing resources as its own. */
function refuseEngineOrOfferChange(stack: DeploymentContext | undefined, uses: string, engine: string): void {
  const adopting = stack?.state ? stack.declared : null
  const made = stack?.touched ?? (stack?.task?.do === 'apply' ? stack.order : adopting)
  if (stack === undefined || made === null || (made.spec.uses === uses && made.engine === engine)) return
  const message = `${stack.path} was created from ${made.spec.uses} with ${made.engine}, and cannot change to ${uses} with ${engine}: delete it first, or choose another path`
  throw invalid(message, '/spec/uses')
}

/** Changing the delivery method would orphan the resources that the old method created. */
function rejectDeliveryChange(
  view: StateView,
  stack: DeploymentContext | undefined,
  deliver: DeliveryOptions | undefined,
  together: readonly ManifestDocument[],
): void {
  const isComing = plainDocumentsOfKind(together, 'source').some(({ name }) => name === deliver?.git)
  if (deliver !== undefined && !isComing && declaredDocument(view, 'source', deliver.git) === undefined)
    throw invalid(`the offer delivers to source ${deliver.git}, which does not exist`, '/spec/uses')
  if (stack === undefined || stack.touched === null) return
  const before = stack.touched.options?.deliver
  const losesArgo = argoOf(before) !== undefined && argoOf(deliver) === undefined
  if (before?.git === deliver?.git && before?.path === deliver?.path && !losesArgo) return
  const describeDelivery = (one: DeliveryOptions | undefined): string =>
    one === undefined
      ? 'applied by its runner'
      : `delivered to ${one.path} of ${one.git}${argoOf(one) ? ' for Argo CD' : ''}`
  throw invalid(
    `${stack.path} is ${describeDelivery(before)}, and cannot be ${describeDelivery(deliver)}: delete it first`,
    '/spec/uses',
  )
}

function invalid(message: string, pointer: string): KonorError {
  return new KonorError('KONOR_ENGINE_INVALID', message, {
    errors: [{ pointer, message }],
    help: 'Nothing was changed. Correct the deployment and try again.',
  })
}
