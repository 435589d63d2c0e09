import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { durationMs } from '../../../actors/domain/duration.ts'
import type { Diagnostic, PlanNote, ResourceChange } from '../../../actors/domain/engine-plan.ts'
import { readIfExists } from '../engine-process.ts'
import { type Engine, EngineFailure, type EnginePlan, tailDiagnostic, type EngineContext } from '../engine.ts'
import { Secrets } from '../secrets.ts'
import { Cluster, type RunCommand } from './cluster.ts'
import {
  addressOf,
  failure,
  idOf,
  type KubeObject,
  type Names,
  namesOf,
  refOf,
  secretsIn,
} from './objects.ts'
import { checkSources, digestsOf, sourcesOf } from './outputs.ts'
import { inspectCluster, readState, type ClusterState, type SavedApply } from './saved-apply.ts'

const APPLY_PROGRAM = fileURLToPath(new URL('./apply-main.js', import.meta.url))

/** The apply is a script that runs in its own Node process, which the single-file binary cannot provide. */
export function hasApplyProgram(): boolean {
  return existsSync(APPLY_PROGRAM)
}
/** Releases are always read as Secrets, regardless of the agent's environment. */
const FIXED_ENV = { HELM_DRIVER: 'secret', HELM_DEBUG: undefined, HELM_NAMESPACE: undefined }
/** Maximum number of changed fields that a plan shows per object. */
const FIELDS_SHOWN_MAX = 40

/** The inputs of an engine's plan. */
export interface Planning {
  readonly engineContext: EngineContext
  readonly isDestroy: boolean
  readonly cluster: Cluster
  readonly run: RunCommand
  readonly names: Names
  readonly state: ClusterState
  /** Call this with objects as soon as they are known, because an error may quote their secrets. */
  readonly recordSecretsOf: (objects: Iterable<KubeObject>) => void
}

export interface Planned extends Pick<
  SavedApply,
  'owner' | 'steps' | 'contested' | 'expansions' | 'reapplied' | 'record' | 'awaited' | 'helm'
> {
  /** Changes to anything other than Kubernetes objects. */
  readonly others?: readonly ResourceChange[]
  readonly notes: readonly PlanNote[]
  /** Replaces the offer's `outputs` if the engine has resolved the names. */
  readonly outputs?: Readonly<Record<string, string>>
  /** The objects of Helm hooks. An output may be read from one. */
  readonly hooks?: readonly KubeObject[]
}

/** An output line of the apply process. */
export interface ApplyLine {
  readonly say?: string
  readonly diagnostics?: readonly Diagnostic[]
}

/**
 * The shared implementation of the helm, kubernetes and crossplane engines. `timeout` applies if the offer sets none.
 */
export function clusterEngine(
  kubectl: string,
  timeout: string,
  plan: (on: Planning) => Promise<Planned>,
): Engine {
  const workFile = ({ scratch }: EngineContext): string => join(scratch, 'work.json')
  const clusterOf = (engineContext: EngineContext): Cluster =>
    new Cluster(kubectl, commandRunnerFor(engineContext))
  return {
    async plan(engineContext, isDestroy) {
      const { options, stateFile } = engineContext
      const [cluster, names] = [clusterOf(engineContext), namesOf(engineContext.path, options.namespace)]
      const known: KubeObject[] = []
      const recordSecretsOf = (objects: Iterable<KubeObject>): void => void known.push(...objects)
      try {
        const state = await readState(stateFile)
        const planned = await plan({
          engineContext,
          isDestroy,
          cluster,
          run: commandRunnerFor(engineContext),
          names,
          state,
          recordSecretsOf,
        })
        const { hooks: _hooks, outputs = options.outputs ?? {}, ...saved } = planned
        const objects = planned.awaited.map(({ object }) => object)
        const isHomeNeeded =
          planned.helm?.upgrade || objects.some(one => one.metadata.namespace === names.namespace)
        const createsOwnNamespace = objects.some(
          one => one.kind === 'Namespace' && one.metadata.name === names.namespace,
        )
        const work: SavedApply = {
          ...saved,
          kubectl,
          stateFile: relative(engineContext.module, stateFile),
          timeoutMs: durationMs(options.timeout ?? timeout),
          isNamespaceNew:
            Boolean(isHomeNeeded) && !createsOwnNamespace && !(await cluster.hasNamespace(names.namespace)),
          awaited: planned.awaited.map(one => ({ ...one, object: refOf(one.object) })),
          sources: isDestroy ? [] : await sourcesOf(cluster, outputs, objects, names),
        }
        await writeFile(workFile(engineContext), JSON.stringify(work), { mode: 0o600 })
        const made = await toEnginePlan(cluster, work, planned, state, secretsIn(known))
        return { ...made, isEmpty: made.isEmpty && (isDestroy || isRecorded(work, state)) }
      } catch (thrown) {
        throw thrown instanceof EngineFailure ? redactFailure(thrown, secretsIn(known)) : thrown
      }
    },
    applyCommand: engineContext => ({
      file: process.execPath,
      args: [APPLY_PROGRAM, workFile(engineContext)],
      cwd: engineContext.module,
      env: FIXED_ENV,
    }),
    readLine(line) {
      const { say: message } = applyLine(line)
      return message === undefined ? undefined : { text: message, isFree: false }
    },
    isCleanExit: code => code === 0 || code === 1,
    diagnostics(_, lines, code) {
      const found = lines.flatMap(line => applyLine(line).diagnostics ?? [])
      return found.length > 0
        ? found
        : [tailDiagnostic(`the apply exited with code ${code}`, lines.join('\n'))]
    },
    changesWithUnknownOutcome: async () => [],
    async outputs(engineContext) {
      const saved = await readIfExists(workFile(engineContext))
      if (saved === undefined) throw failure({ summary: 'cannot read outputs without a plan' })
      const work = JSON.parse(saved.toString()) as SavedApply
      const { outputs, lacking } = await inspectCluster(clusterOf(engineContext), { ...work, awaited: [] })
      if (lacking.length > 0) throw failure(...lacking.map(({ address, why }) => ({ address, summary: why })))
      return outputs
    },
    // The plan holds the known secrets, and the apply process redacts those that are created later.
    secrets: async () => [],
    isCompleteState: () => true,
  }
}

/** The runner skips the apply of an empty plan, so a plan counts as non-empty while the state is incomplete. */
function isRecorded({ awaited, record, helm }: SavedApply, state: ClusterState): boolean {
  // After a restore, the objects may exist without the state. A deletion would then find nothing.
  const recorded = new Set(state.objects.map(idOf))
  return (
    awaited.every(({ object }) => recorded.has(idOf(object))) &&
    record?.inputs === state.inputs &&
    helm?.adoption === undefined &&
    (state.unfinishedJobs ?? []).length === 0
  )
}

export interface ShownChange extends ResourceChange {
  readonly fields?: readonly string[]
}

export function changeLines({ action, address, why, fields = [] }: ShownChange): readonly string[] {
  return [
    `${action} ${address}${why ? ` (${why})` : ''}`,
    ...fields.slice(0, FIELDS_SHOWN_MAX).map(field => `  ${field}`),
    ...(fields.length > FIELDS_SHOWN_MAX ? [`  and ${fields.length - FIELDS_SHOWN_MAX} more fields`] : []),
  ]
}

/** A plan without changes is still non-empty while an object is not ready, so that its apply waits for it. */
async function toEnginePlan(
  cluster: Cluster,
  work: SavedApply,
  planned: Planned,
  { outputs: recorded = {} }: ClusterState,
  secrets: readonly string[],
) {
  const { home } = work.owner
  const changes: ShownChange[] = [
    ...(work.isNamespaceNew ? [{ address: `Namespace/${home}`, action: 'add' } as const] : []),
    ...(planned.others ?? []),
    ...(work.expansions ?? []).map(({ claim, storage }) => ({
      address: addressOf(claim, home),
      action: 'change' as const,
      why: `the volume grows to ${storage}`,
    })),
    ...work.steps.map(({ action, object, why, fields = [] }) => ({
      address: addressOf(object, home),
      action,
      ...(why && { why }),
      fields,
    })),
  ]
  const now = await inspectCluster(cluster, changes.length === 0 ? work : { ...work, awaited: [] })
  const waits = changes.length === 0 ? now.waits : []
  const lines = changes.flatMap(changeLines)
  const hooks = (planned.hooks ?? []).map(one => ({ ...one, metadata: { namespace: home, ...one.metadata } }))
  const missing = work.sources.filter(({ name }) => !Object.hasOwn(now.outputs, name))
  const notes: readonly PlanNote[] = [
    ...planned.notes,
    ...checkSources(missing, [...planned.awaited.map(({ object }) => object), ...hooks], home),
    ...[...cluster.warnings].map(text => ({
      kind: 'warning' as const,
      text: `API server warning: ${text}`,
    })),
  ]
  const unrecorded = Object.entries(digestsOf(now.outputs)).flatMap(([name, digest]) =>
    recorded[name] === digest ? [] : name,
  )
  const outdatedOutputs = unrecorded.filter(name => Object.hasOwn(recorded, name))
  const all = [
    ...lines,
    ...outdatedOutputs.map(name => `output.${name} has changed since the last apply`),
    ...waits.map(({ address, why }) => `wait for ${address}: ${why}`),
  ]
  return {
    changes: changes.map(({ address, action, why }) => ({ address, action, ...(why && { why }) })),
    isEmpty: changes.length === 0 && waits.length === 0 && unrecorded.length === 0,
    text: all.length === 0 ? '' : [`in the namespace ${home}:`, ...all].join('\n'),
    notes,
    outputNames: work.sources.map(({ name }) => name),
    outdatedOutputs,
    secrets: [...new Set([...secrets, ...now.secrets])],
    makesSecrets: false,
  } satisfies EnginePlan
}

export function commandRunnerFor(engineContext: EngineContext): RunCommand {
  return async (file, args, text) => {
    const program = { file, args, cwd: engineContext.module, env: FIXED_ENV }
    if (text === undefined) return engineContext.run(program)
    const input = join(engineContext.scratch, 'input.json')
    await writeFile(input, text, { mode: 0o600 })
    return engineContext.run({ ...program, input })
  }
}

function redactFailure({ diagnostics }: EngineFailure, known: readonly string[]): EngineFailure {
  const secrets = new Secrets()
  secrets.add(known)
  return failure(
    ...diagnostics.map(one => ({ ...one, ...(one.detail && { detail: secrets.redact(one.detail) }) })),
  )
}

function applyLine(line: string): ApplyLine {
  try {
    return Object(JSON.parse(line)) as ApplyLine
  } catch {
    return {}
  }
}
