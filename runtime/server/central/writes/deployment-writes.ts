import { posix } from 'node:path'
import type { DeploymentSpec, Order, StackContext } from '../../../../actors/stack/context.ts'
import { engineOf, type OfferSpec } from '../../../../actors/stack/offer.ts'
import { jobAddress, stackAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import { SCRIPT_PROGRAMS } from '../../../../actors/vocabulary/engine-plan.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { forgettingText } from '../../../core/contract/deployment-views.ts'
import type { DeploymentWrites } from '../../../core/contract/writes.ts'
import { isUsed } from '../../../core/leader/dependencies.ts'
import { declaredDocument } from '../../../core/leader/documents-to-changes.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import type { Preparation, Prepared } from '../../../core/leader/leader.ts'
import { fallbackFor, plainOf } from '../../../core/leader/orders.ts'
import { type JobRequest, plainJob, prepareApply } from '../../../core/leader/prepare-apply.ts'
import { refuseUsedDeployment } from '../../../core/leader/references.ts'
import type { DeclareBody } from '../../../core/leader/commands/declare-body.ts'
import { isUnknown } from '../../../core/leader/commands/stacks.ts'
import { refuseDenied } from '../../../core/leader/rules.ts'
import { isGoverned } from '../../../core/governance/access.ts'
import { hiddenAt, kept } from '../../../core/governance/reader.ts'
import { contextAt, contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { OFFER_BYTES_MAX, OFFER_FILES_MAX } from '../../../core/kinds/offer/offer.ts'
import { OFFER_CLIMBS_MAX } from '../../../network/links/runner-protocol.ts'
import type {
  ManifestDocument,
  ManifestSource,
  PlainDocument,
} from '../../../core/manifest/manifest-document.ts'
import { undoOrderOf } from '../reads/deployment-reads.ts'
import { notFound } from '../reads/look-up.ts'
import { validateOrders } from './validate-orders.ts'
import { jobRequest, submitJob, submitPlain, type WritesContext } from './writes-context.ts'
import { withoutOrderOptions } from '../../../core/leader/order-flags.ts'

const USED_NAMED_MAX = 3

export function deploymentWrites(context: WritesContext): Omit<DeploymentWrites, 'pullState' | 'pushState'> {
  const { leader, reads } = context
  return {
    validateOrders: (sources, caller, team) => validateOrders(context, sources, caller, team),
    async forgetDeployment(path, ifVersion, caller) {
      const asked = jobRequest(context, caller, 'deployment.forget')
      const job = await submitJob(context, asked, preparation =>
        prepareDestroy(preparation, asked, path, ifVersion, true),
      )
      return { ...job, warnings: [forgettingText(path)] }
    },
    async steerDeployment(path, action, caller, seen) {
      const steer = async (what: string) => {
        const body = {
          path,
          action: what,
          ...(seen !== undefined && { seen }),
          idempotency: idempotencyOf(caller),
        }
        const answer = await submitPlain(context, caller, 'steer-stack', body)
        return reads.job((answer.body as { readonly job: string }).job)
      }
      if (action === 'promote' || action === 'abort') return steer(action)
      const record = leader.view.get(stackAddress(path))
      if (action === 'retry' && record !== undefined && isUnknown(record)) {
        // To go on past what nobody knows is a publisher's word, whatever it is called.
        if (contextOf(record).order !== null) return steer('promote')
        await submitPlain(context, caller, 'steer-stack', { path, action: 'promote' })
      }
      const asked = jobRequest(context, caller, `deployment.${action}`)
      return submitJob(context, asked, preparation =>
        (action === 'retry' ? prepareRepair : prepareUndo)(preparation, asked, path),
      )
    },
  }
}

/** The path of a job that ordered a deployment. Refused where a retry there would be of another order. */
export function deploymentToRetry(view: StateView, id: string): string | undefined {
  const record = view.get(jobAddress(id))
  const [path, more] = (record && contextOf(record).stacks) ?? []
  if (record === undefined || path === undefined) return undefined
  const isNewest = contextAt(view, stackAddress(path))?.job === id
  if (more === undefined && isNewest && !isIn(record, 'cancelled')) return path
  const message = `job ${id} was cancelled or superseded, or covers several deployments: repeat the deploy or delete, or run konor rollout retry ${path}`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { job: id } })
}

/** The document stays until the engine says that the thing is gone. */
export function prepareDestroy(
  { view }: Preparation,
  request: JobRequest,
  path: string,
  ifVersion?: number,
  isForgetting = false,
): Prepared {
  const { touched, declared } = stackNamed(view, request, path)
  const found = declaredDocument(view, 'deployment', path)?.head.version ?? 0
  if (ifVersion !== undefined && ifVersion !== found)
    throw new KonorError(
      'KONOR_ENGINE_VERSION_MOVED',
      `deployment ${path} is at version ${found}, not ${ifVersion}`,
      {
        details: { expected: ifVersion, found },
      },
    )
  refuseUsedDeployment(view, request.caller.principal, path)
  const { askedBy: _, ...made } = withoutOrderOptions(touched ?? declared)
  return prepareOrder(request, path, {
    ...made,
    by: request.caller.principal,
    to: 'destroy',
    // With a digest of its own it takes the place of a destroy that waits, and does not join it.
    ...(isForgetting && { isForgetting, digest: digestOf(['forget', declared.digest]) }),
  })
}

/** Its author stays who declared it: a retry by somebody else does not let them approve their own change. */
export function prepareRepair(preparation: Preparation, request: JobRequest, path: string): Prepared {
  const stack = stackNamed(preparation.view, request, path)
  const { declared, isDeleting, order } = stack
  if (order !== null) {
    const message = `nothing to retry: job ${order.jobs[0]} is in progress at ${path}`
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { path } })
  }
  if (isDeleting) return prepareDestroy(preparation, request, path)
  refuseDenied(preparation, [{ path, order: declared }])
  return prepareOrder(request, path, { ...declaredAgain(stack), to: 'repair' })
}

/** What is declared, for another order of it. Once an upgrade has been applied, that order is its team's again. */
export function declaredAgain({ declared, applied }: StackContext): Order {
  const { askedBy: _, ...own } = withoutOrderOptions(declared)
  // The state of a first order is installed already, and may have advanced since.
  const { state: _state, ...unfinished } = declared
  return declared.digest === applied?.digest ? own : unfinished
}

/** Declares anew what was ordered before. Its plan goes through the gate like any other. */
function prepareUndo(preparation: Preparation, request: JobRequest, path: string): Prepared {
  const stack = stackNamed(preparation.view, request, path)
  const order = undoOrderOf(stack)
  if (order === null) {
    const message = `${path} has no earlier configuration to roll back to. To remove it, run konor delete deployment ${path}`
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { path } })
  }
  const { version } = order.offer
  const spec = { ...order.spec, ...(version !== stack.applied?.offer.version && { version }) }
  const document: PlainDocument = {
    kind: 'Plain',
    of: 'deployment',
    name: path,
    labels: order.labels,
    spec: spec as unknown as PlainDocument['spec'],
    references: [],
    origin: { file: 'undo', line: 1 },
  }
  return prepareApply(preparation, request, [document])
}

export function prepareOrder(request: JobRequest, path: string, order: Order): Prepared {
  const body: DeclareBody = {
    job: { ...plainJob(request, 'deploy', [], []), stacks: [path] },
    sets: [],
    groups: [],
    policies: [],
    retry: [],
    orders: [{ path, order: { ...order, jobs: [request.id] } }],
    idempotency: idempotencyOf(request.caller),
    action: request.action,
  }
  return { input: inputOf(request.caller, 'declare', body) }
}

export function stackNamed(
  view: StateView,
  { caller }: Pick<JobRequest, 'caller'>,
  path: string,
): StackContext {
  if (hiddenAt(view, caller.principal, path)) throw kept(path)
  const record = view.get(stackAddress(path))
  if (record === undefined) throw notFound('deployment', path)
  return contextOf(record)
}

/** What is valid in offers and deployments, and likely a mistake. */
export function deploymentWarnings(
  view: StateView,
  shownTo: string,
  documents: readonly ManifestDocument[],
): readonly string[] {
  const open = plainOf(documents, 'offer')
    .filter(({ spec }) => (spec as unknown as OfferSpec).engines.some(({ runners }) => runners === undefined))
    .map(
      ({ name }) =>
        `offer ${name} does not specify a runners group: any node with --engine may run it${isGoverned(view) ? ', and its deployments in a Namespace will not start' : ''}`,
    )
  const alike = plainOf(documents, 'deployment').flatMap(({ name: path, spec: given }) => {
    const spec = given as unknown as DeploymentSpec
    const isTwin = ({ path: at, declared: { spec: other } }: StackContext): boolean =>
      at !== path &&
      other.uses === spec.uses &&
      other.prefix === spec.prefix &&
      (other.for ?? []).some(group => spec.for?.includes(group)) &&
      !hiddenAt(view, shownTo, at)
    if (!view.list('stack').some(record => isTwin(contextOf(record)))) return []
    return [
      `a group of ${path} already has another ${spec.uses} deployment with the same output names: set a prefix on one of them`,
    ]
  })
  const used = plainOf(documents, 'deployment').flatMap(({ name: path }) =>
    isUsed(view, path) && !hiddenAt(view, shownTo, path)
      ? `if the outputs of ${path} change, dependent deployments are planned again (see konor get dependencies ${path})`
      : [],
  )
  const mended = plainOf(documents, 'deployment').flatMap(({ name: path }) => {
    const stack = contextAt(view, stackAddress(path))
    if (stack?.trouble?.is !== 'drifted' || hiddenAt(view, shownTo, path)) return []
    const inGit =
      stack.delivery === undefined
        ? ''
        : ' in the cluster. A manual change to its files in Git blocks the operation'
    return `${path} has drifted: changing its values or version also reverts the manual changes${inGit}`
  })
  const older = plainOf(documents, 'deployment').flatMap(({ name: path, spec: given }) => {
    const { uses, version } = given as unknown as DeploymentSpec
    const newest = declaredDocument(view, 'offer', uses)?.head.version ?? 0
    const fallback = fallbackFor(view, uses, newest)
    const isMade = (contextAt(view, stackAddress(path))?.applied ?? null) !== null
    if (fallback === undefined || version !== undefined || isMade || hiddenAt(view, shownTo, path)) return []
    return `the upgrade of ${uses} to version ${newest} was rolled back, so ${path} uses version ${fallback}`
  })
  return [...open, ...alike, ...[mended, older, used].flatMap(some => some.slice(0, USED_NAMED_MAX))]
}

/** Offers with the files of their modules: those that came with their manifest, or that their `spec` holds. */
export function withOfferFiles(
  documents: readonly ManifestDocument[],
  sources: readonly ManifestSource[],
): readonly ManifestDocument[] {
  return documents.map(document => {
    if (document.kind !== 'Plain' || document.of !== 'offer') return document
    const { files: inline, modes: declaredModes, ...rest } = document.spec as unknown as OfferSpec
    const source = sources.find(({ file }) => file === document.origin.file)
    const beside = source?.offers?.[document.name] ?? {}
    const modes = Object.entries({ ...source?.modes?.[document.name], ...declaredModes }).map(
      ([name, mode]) => [posix.normalize(name), mode] as const,
    )
    const spec = { ...rest, ...(modes.length > 0 && { modes: Object.fromEntries(modes) }) }
    const given = [
      ...Object.entries(beside).map(([name, base64]) => [name, Buffer.from(base64, 'base64')] as const),
      ...Object.entries(inline ?? {}).map(([name, text]) => [name, Buffer.from(text)] as const),
    ]
    const files = Object.fromEntries(
      given.map(([name, bytes]) => [posix.normalize(name), Uint8Array.from(bytes)]),
    )
    refuseUnfitFiles(document, spec, files)
    return { ...document, spec: spec as unknown as Readonly<Record<string, CborValue>>, files }
  })
}

function refuseUnfitFiles(
  { name, origin }: PlainDocument,
  spec: OfferSpec,
  files: Record<string, Uint8Array>,
): void {
  const refusal = (why: string) =>
    new KonorError('KONOR_ENGINE_INVALID', `${origin.file}:${origin.line}: offer ${name} ${why}`, {
      details: { offer: name },
    })
  const names = Object.keys(files)
  const sizeBytes = Object.values(files).reduce((sum, { length }) => sum + length, 0)
  if (names.length > OFFER_FILES_MAX || sizeBytes > OFFER_BYTES_MAX)
    throw refusal(
      `has ${names.length} files with ${sizeBytes} bytes in total: the limits are ${OFFER_FILES_MAX} files and ${OFFER_BYTES_MAX} bytes`,
    )
  const isAstray = (path: string): boolean =>
    path.startsWith('/') || path.includes('\0') || `${path}/`.startsWith('../'.repeat(OFFER_CLIMBS_MAX + 1))
  const astray = names.find(path => isAstray(path) || /(^|\/)\.{0,2}$/.test(path))
  if (astray !== undefined)
    throw refusal(
      `has an invalid file path ${JSON.stringify(astray)}: expected a path relative to its manifest`,
    )
  const stray = Object.keys(spec.modes ?? {}).find(path => !Object.hasOwn(files, path))
  if (stray !== undefined)
    throw refusal(`sets a mode for ${JSON.stringify(stray)}, but that file does not exist`)
  for (const { engine, module } of spec.engines.map(engineOf).filter(one => !one.module.startsWith('/'))) {
    const folder = posix.join(module, '/').replace(/^\.\/$/, '')
    if (isAstray(folder) || !names.some(path => path.startsWith(folder)))
      throw refusal(
        `has no files in ${module}: use konor apply -f, which uploads the directory next to the manifest, or set spec.files`,
      )
    const missing =
      engine === 'script' ? SCRIPT_PROGRAMS.filter(one => !names.includes(`${folder}${one}`)) : []
    if (missing.length > 0) throw refusal(`is missing the scripts ${missing.join(', ')} in ${module}`)
  }
}
