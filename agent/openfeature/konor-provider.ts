import {
  ErrorCode,
  type EvaluationContext,
  GeneralError,
  type JsonValue,
  OpenFeatureEventEmitter,
  type Provider,
  ProviderEvents,
  ProviderNotReadyError,
  type ResolutionDetails,
  StandardResolutionReasons,
} from '@openfeature/server-sdk'
import type { KeyChange, Snapshot } from '../sdk/index.ts'
import { layersOf } from '../sdk/snapshot.ts'
import {
  type CompiledFlag,
  compileFlag,
  type FlagdLibrary,
  type FlagOutcome,
  INCOMPATIBLE_LIBRARY,
  isCompatible,
} from './flagd-flag.ts'

type LoadedLibrary = FlagdLibrary | 'missing' | 'incompatible'

/** The part of a client that the provider needs. Every client satisfies it, whatever its configuration type. */
export interface FlagSource {
  readonly snapshot: Pick<Snapshot, 'activation' | 'group' | 'revision' | 'stale'> & {
    readonly values: object
  }
  onChange(listener: (change: { readonly changes: readonly Pick<KeyChange, 'key'>[] }) => void): () => void
  onStale(listener: (stale: boolean) => void): () => void
}

/**
 * An OpenFeature provider whose flags are the keys of a group. The application creates and closes the client. An
 * entry `{ $flag: DEFINITION }` is evaluated with the context. Any other entry has one value for all contexts.
 */
export class KonorProvider implements Provider {
  readonly metadata = { name: 'konorkestra' } as const
  readonly runsOn = 'server'
  readonly events = new OpenFeatureEventEmitter()
  readonly #konor: FlagSource
  #subscriptions: readonly (() => void)[] = []
  /** Whether the provider has reported that it is ready. */
  #isReady = false
  #loading: Promise<LoadedLibrary> | undefined
  #library: LoadedLibrary | undefined
  /** The parsed flags by entry and key. An unchanged entry keeps its identity across deltas. */
  readonly #flags = new WeakMap<object, Map<string, CompiledFlag>>()

  constructor(konor: FlagSource) {
    this.#konor = konor
  }

  /** Fails if the group has a flag and flagd's library has an incompatible version. */
  async initialize(): Promise<void> {
    this.#subscriptions = [
      this.#konor.onChange(({ changes }) => this.#changed(changes)),
      this.#konor.onStale(stale => this.#onStaleChanged(stale)),
    ]
    if (Object.values(this.#konor.snapshot.values).some(isFlag) && (await this.#load()) === 'incompatible') {
      await this.onClose()
      throw new GeneralError(INCOMPATIBLE_LIBRARY)
    }
    if (this.#konor.snapshot.activation === 0)
      throw new ProviderNotReadyError('the agent has not responded yet: using defaults until it does')
    this.#isReady = true
  }

  async onClose(): Promise<void> {
    for (const end of this.#subscriptions) end()
  }

  resolveBooleanEvaluation(
    key: string,
    fallback: boolean,
    context: EvaluationContext = {},
  ): Promise<ResolutionDetails<boolean>> {
    return this.#resolve(key, fallback, context, value => typeof value === 'boolean')
  }

  resolveStringEvaluation(
    key: string,
    fallback: string,
    context: EvaluationContext = {},
  ): Promise<ResolutionDetails<string>> {
    return this.#resolve(key, fallback, context, value => typeof value === 'string')
  }

  resolveNumberEvaluation(
    key: string,
    fallback: number,
    context: EvaluationContext = {},
  ): Promise<ResolutionDetails<number>> {
    return this.#resolve(key, fallback, context, value => typeof value === 'number')
  }

  resolveObjectEvaluation<T extends JsonValue>(
    key: string,
    fallback: T,
    context: EvaluationContext = {},
  ): Promise<ResolutionDetails<T>> {
    return this.#resolve(
      key,
      fallback,
      context,
      value => typeof value === 'object' && value !== null && !ArrayBuffer.isView(value),
    )
  }

  async #resolve<T>(
    key: string,
    fallback: T,
    context: EvaluationContext,
    fits: (value: unknown) => boolean,
  ): Promise<ResolutionDetails<T>> {
    const { snapshot } = this.#konor
    const { activation, group, revision, stale } = snapshot
    if (activation === 0)
      return failed(fallback, ErrorCode.PROVIDER_NOT_READY, 'the agent has not responded yet')
    const entry = layersOf(snapshot).get(key) as JsonValue | undefined
    if (entry === undefined) return failed(fallback, ErrorCode.FLAG_NOT_FOUND, `${group} has no key ${key}`)
    let outcome: FlagOutcome = { value: entry, reason: StandardResolutionReasons.STATIC, flagMetadata: {} }
    if (isFlag(entry)) {
      const library = (this.#library ??= await this.#load())
      if (library === 'incompatible') return failed(fallback, ErrorCode.GENERAL, INCOMPATIBLE_LIBRARY)
      if (library === 'missing')
        return failed(
          fallback,
          ErrorCode.GENERAL,
          `${key} is a flag: install @openfeature/flagd-core@4.0.1 to evaluate it`,
        )
      outcome = this.#compiled(library, key, entry)(context)
    }
    const { value, variant, reason } = outcome
    const flagMetadata = { ...outcome.flagMetadata, revision }
    if (value === undefined) return { ...outcome, flagMetadata, value: fallback }
    if (!fits(value)) return failed(fallback, ErrorCode.TYPE_MISMATCH, `${key} has a different type`)
    const details: ResolutionDetails<T> = { value: value as T, flagMetadata }
    if (variant !== undefined) details.variant = variant
    if (reason !== undefined) details.reason = stale ? StandardResolutionReasons.STALE : reason
    return details
  }

  #load(): Promise<LoadedLibrary> {
    return (this.#loading ??= import('@openfeature/flagd-core').then(
      library => (isCompatible(library) ? library : 'incompatible'),
      () => 'missing' as const,
    ))
  }

  #compiled(library: FlagdLibrary, key: string, entry: { $flag: JsonValue }): CompiledFlag {
    const flags = this.#flags.get(entry)
    let flag = flags?.get(key)
    if (flag === undefined) {
      flag = compileFlag(library, key, entry.$flag)
      this.#flags.set(entry, new Map(flags).set(key, flag))
    }
    return flag
  }

  #changed(changes: readonly Pick<KeyChange, 'key'>[]): void {
    if (!this.#isReady) return this.#becomeReady()
    const flagsChanged = changes.map(({ key }) => key)
    this.events.emit(ProviderEvents.ConfigurationChanged, { flagsChanged })
  }

  #onStaleChanged(stale: boolean): void {
    if (stale) this.events.emit(ProviderEvents.Stale, { message: 'the values may be out of date' })
    else this.#becomeReady()
  }

  #becomeReady(): void {
    this.#isReady = true
    this.events.emit(ProviderEvents.Ready)
  }
}

function isFlag(entry: unknown): entry is { $flag: JsonValue } {
  return typeof entry === 'object' && entry !== null && '$flag' in entry && Object.keys(entry).length === 1
}

function failed<T>(value: T, errorCode: ErrorCode, errorMessage: string): ResolutionDetails<T> {
  return { value, errorCode, errorMessage, reason: StandardResolutionReasons.ERROR }
}
