import {
  ErrorCode,
  type JsonValue,
  OpenFeatureEventEmitter,
  type Provider,
  ProviderEvents,
  ProviderNotReadyError,
  type ResolutionDetails,
  StandardResolutionReasons,
} from '@openfeature/server-sdk'
import type { KeyChange, Snapshot } from '../sdk/index.ts'

/** The part of a client that the provider needs. Every client satisfies it, whatever its configuration type. */
export interface FlagSource {
  readonly snapshot: Pick<Snapshot, 'activation' | 'group' | 'revision' | 'stale'> & {
    readonly values: object
  }
  onChange(listener: (change: { readonly changes: readonly Pick<KeyChange, 'key'>[] }) => void): () => void
  onStale(listener: (stale: boolean) => void): () => void
}

/**
 * An OpenFeature provider whose flags are the keys of a group. The application creates and closes the client. The
 * evaluation context is ignored, because a node has one value per key.
 */
export class KonorProvider implements Provider {
  readonly metadata = { name: 'konorkestra' } as const
  readonly runsOn = 'server'
  readonly events = new OpenFeatureEventEmitter()
  readonly #konor: FlagSource
  #subscriptions: readonly (() => void)[] = []
  /** Whether the provider has reported that it is ready. */
  #isReady = false

  constructor(konor: FlagSource) {
    this.#konor = konor
  }

  async initialize(): Promise<void> {
    this.#subscriptions = [
      this.#konor.onChange(({ changes }) => this.#changed(changes)),
      this.#konor.onStale(stale => this.#onStaleChanged(stale)),
    ]
    if (this.#konor.snapshot.activation === 0)
      throw new ProviderNotReadyError('the agent has not responded yet: using defaults until it does')
    this.#isReady = true
  }

  async onClose(): Promise<void> {
    for (const end of this.#subscriptions) end()
  }

  async resolveBooleanEvaluation(key: string, fallback: boolean): Promise<ResolutionDetails<boolean>> {
    return this.#resolve(key, fallback, value => typeof value === 'boolean')
  }

  async resolveStringEvaluation(key: string, fallback: string): Promise<ResolutionDetails<string>> {
    return this.#resolve(key, fallback, value => typeof value === 'string')
  }

  async resolveNumberEvaluation(key: string, fallback: number): Promise<ResolutionDetails<number>> {
    return this.#resolve(key, fallback, value => typeof value === 'number')
  }

  async resolveObjectEvaluation<T extends JsonValue>(
    key: string,
    fallback: T,
  ): Promise<ResolutionDetails<T>> {
    return this.#resolve(
      key,
      fallback,
      value => typeof value === 'object' && value !== null && !ArrayBuffer.isView(value),
    )
  }

  #resolve<T>(key: string, fallback: T, fits: (value: unknown) => boolean): ResolutionDetails<T> {
    const { activation, group, revision, stale, values } = this.#konor.snapshot
    if (activation === 0)
      return failed(fallback, ErrorCode.PROVIDER_NOT_READY, 'the agent has not responded yet')
    const value: unknown = Object.getOwnPropertyDescriptor(values, key)?.value
    if (value === undefined) return failed(fallback, ErrorCode.FLAG_NOT_FOUND, `${group} has no key ${key}`)
    if (!fits(value)) return failed(fallback, ErrorCode.TYPE_MISMATCH, `${key} has a different type`)
    const reason = stale ? StandardResolutionReasons.STALE : StandardResolutionReasons.STATIC
    return { value: value as T, reason, flagMetadata: { revision } }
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

function failed<T>(value: T, errorCode: ErrorCode, errorMessage: string): ResolutionDetails<T> {
  return { value, errorCode, errorMessage, reason: StandardResolutionReasons.ERROR }
}
